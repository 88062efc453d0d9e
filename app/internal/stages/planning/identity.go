package planning

import (
	"maps"
	"regexp"
	"slices"
)

// identityVars matches the pairs that can choose an identity in each cloud. A provider can also log
// in with a Terraform variable or through Vault.
var identityVars = map[string]*regexp.Regexp{
	"aws":    regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|AWS_(ACCESS_KEY_ID|ROLE_ARN|PROFILE|CONFIG_FILE|SHARED_CREDENTIALS_FILE|CONTAINER_))`),
	"azure":  regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|ARM_CLIENT_ID|AZURE_(CLIENT_ID|CONFIG_DIR))`),
	"google": regexp.MustCompile(`^(TF_VAR_|VAULT_TOKEN=|(GOOGLE|GCLOUD)_\w*(CREDENTIALS|KEYFILE_JSON|ACCESS_TOKEN|SERVICE_ACCOUNT)=)`),
}

// sameIdentityIn names the clouds in which two sets log in as the same. apply is nil if it is not known.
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
