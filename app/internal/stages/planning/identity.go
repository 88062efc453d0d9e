package planning

import (
	"maps"
	"regexp"
	"slices"
)

// identityVars matches, by cloud, the KEY=VALUE pairs that can affect who a provider logs in as. They include Terraform
// variables and the Vault token, because a provider can log in with those.
var identityVars = map[string]*regexp.Regexp{
	"aws":    regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|AWS_(ACCESS_KEY_ID|ROLE_ARN|PROFILE|CONFIG_FILE|SHARED_CREDENTIALS_FILE|CONTAINER_))`),
	"azure":  regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|ARM_CLIENT_ID|AZURE_(CLIENT_ID|CONFIG_DIR))`),
	"google": regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|(GOOGLE|GCLOUD)_\w*(CREDENTIALS|KEYFILE_JSON|ACCESS_TOKEN|SERVICE_ACCOUNT)=)`),
}

// sameIdentityIn returns the clouds in which the plan and apply credentials log in as the same identity. apply is nil
// if it is not known.
func sameIdentityIn(plan, apply []string) []string {
	if apply == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(identityVars)), func(cloud string) bool {
		return slices.ContainsFunc(slices.Concat(plan, apply), func(pair string) bool {
			return identityVars[cloud].MatchString(pair) && slices.Contains(plan, pair) != slices.Contains(apply, pair)
		})
	})
}
