package secrets

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlySecretPartsOfVariablesAreMasked(t *testing.T) {
	t.Parallel()
	slashKey := "/" + strings.Repeat("aB1", 13)
	for pairs, want := range map[string][]string{
		"AWS_REGION=us-east-1|TF_VAR_region=eu-west-1|GITHUB_OWNER=acme|ARM_USE_OIDC=true": nil,
		"AWS_ENDPOINT_URL_S3=http://127.0.0.1:9000|SSL_CERT_DIR=" + t.TempDir():            nil,
		"HTTPS_PROXY=http://me:p%40ssword@proxy:3128":                                      {"p%40ssword", "p@ssword"},
		"GIT_CONFIG_KEY_0=url.https://ci:hunter2@h/.insteadOf|GIT_CONFIG_VALUE_0=git@h:":   {"hunter2"},
		"GIT_CONFIG_KEY_0=url.https://t0ken@h/.insteadOf":                                  {"t0ken"},
		"GIT_CONFIG_VALUE_0=Authorization: Basic abcd":                                     {"Authorization: Basic abcd", "abcd"},
		"HOOK_URL=https://h/services/abc":                                                  {"https://h/services/abc"},
		`GOOGLE_SERVICE_ACCOUNT={"key":"k"}`:                                               {`{"key":"k"}`},
		"AWS_SECRET_ACCESS_KEY=" + slashKey:                                                {slashKey},
	} {
		if got := ForLogs(strings.Split(pairs, "|")); !slices.Equal(got, want) {
			t.Errorf("%s: masks %q, want %q", pairs, got, want)
		}
	}
	got := ForDocuments([]string{"DATABASE_URL=postgres://app:short@db/app", "AWS_SECRET_ACCESS_KEY=" + slashKey})
	if want := []string{"postgres://app:short@", slashKey}; !slices.Equal(got, want) {
		t.Errorf("in plans: masks %q, want %q", got, want)
	}
}
