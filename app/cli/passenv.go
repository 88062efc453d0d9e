package cli

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/config"
)

// defaultVariables stands for providerVariables in --pass-env.
const defaultVariables = "default"

// oidcRequest lets a process get the Actions job's OIDC token for any audience, so it is passed only on demand.
const oidcRequest = "ACTIONS_ID_TOKEN_REQUEST_*"

// azureNeedsOIDC reports whether Azure's providers can log in only with oidcRequest. Without
// ARM_USE_OIDC that is a guess, since a root may set use_oidc itself.
func (proc process) azureNeedsOIDC() bool {
	set := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return proc.env(name) != "" })
	}
	asked, err := strconv.ParseBool(proc.env("ARM_USE_OIDC"))
	if err != nil {
		asked = set("ARM_CLIENT_ID") && !set("ARM_CLIENT_SECRET", "ARM_CLIENT_CERTIFICATE_PATH", "ARM_USE_MSI", "ARM_ACCESS_TOKEN")
	}
	return asked && !set("ARM_OIDC_TOKEN", "ARM_OIDC_TOKEN_FILE_PATH", "ARM_OIDC_REQUEST_TOKEN")
}

// credentials selects the variables that Terraform gets. The forge's and the runner's must be
// named exactly, so that no wildcard passes a token by accident.
func (proc process) credentials(patterns []string) jobCredentials {
	if len(patterns) == 0 || slices.Contains(patterns, defaultVariables) {
		patterns = slices.Concat(patterns, providerVariables())
		if asked, _ := strconv.ParseBool(proc.env("ARM_USE_OIDC")); asked && proc.azureNeedsOIDC() {
			patterns = append(patterns, oidcRequest)
		}
	}
	var out jobCredentials
	for _, pair := range proc.environ {
		name, value, _ := strings.Cut(pair, "=")
		exact := slices.Contains(patterns, name) && !config.Reserved(name)
		// CI sets a missing secret to the empty string, which would override a provider's default.
		meaningful := value != "" || matchesAny([]string{"TF_VAR_*", "GIT_CONFIG_VALUE_*"}, name)
		if meaningful && (exact || handedOn(name) && matchesAny(patterns, name)) {
			out = append(out, pair)
		}
	}
	return out
}

// variableWarnings names the variables that the user probably expects Terraform to get, and that it does not.
func (proc process) variableWarnings(patterns []string) []string {
	expected := slices.Concat(patterns, []string{
		"TF_VAR_*", "TF_TOKEN_*", "TF_CLOUD_*", "TF_ENCRYPTION", "TF_CLI_ARGS*", "TF_CLI_CONFIG_FILE", "TF_WORKSPACE",
	})
	if proc.azureNeedsOIDC() {
		expected = append(expected, oidcRequest)
	}
	passed := proc.credentials(patterns)
	var reserved, forge, unlisted, unset, tokens []string
	for _, pair := range proc.environ {
		switch name, value, _ := strings.Cut(pair, "="); {
		case value == "" || !matchesAny(expected, name):
		case slices.Contains(passed, pair):
			if !handedOn(name) && strings.HasSuffix(name, "TOKEN") {
				tokens = append(tokens, name)
			}
		case config.Reserved(name):
			reserved = append(reserved, name)
		case !handedOn(name):
			forge = append(forge, name)
		default:
			unlisted = append(unlisted, name)
		}
	}
	for _, name := range patterns {
		if name != defaultVariables && !strings.ContainsAny(name, "*?[") && proc.env(name) == "" {
			unset = append(unset, name)
		}
	}
	return slices.Concat(
		aboutVariables("Terraform does not get", unlisted, "To pass a variable, use `--pass-env default,NAME`."),
		aboutVariables("Terraform does not get", reserved, "Variables that control chant or its tools are never passed; use the root's settings, `TF_TOKEN_*` or --provider-mirror."),
		aboutVariables("Terraform does not get", forge, "Variables of the forge or runner need their exact name in --pass-env."),
		aboutVariables("There is no value for", unset, "Set one, or correct --pass-env."),
		aboutVariables("Planned code can read", tokens, "Make sure that this gives no write access to the repository."),
	)
}

func aboutVariables(what string, names []string, next string) []string {
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []string{what + " " + strings.Join(names, ", ") + ". " + next}
}

func checkPassEnv(patterns []string) error {
	for _, p := range patterns {
		name, _, hasValue := strings.Cut(p, "=")
		if _, err := path.Match(name, ""); err != nil || hasValue || strings.ContainsAny(name, " \t\n") {
			return Misuse("--pass-env %q: want names or patterns separated by commas, without spaces or values", name)
		}
	}
	return nil
}
