package credentials

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
)

func TestWhichVendorsRefuseAnIssuer(t *testing.T) {
	t.Parallel()
	const all = "AWS, Azure, Google Cloud"
	entries := []config.Credentials{{Plan: config.CredentialsSet{AWSRole: "r", VaultRole: "v"}}, {Apply: config.CredentialsSet{AzureClient: "c", GoogleProvider: pool}}}
	for issuer, want := range map[string]string{
		"https://chant.example.com":                       "",
		"https://example.com/chant":                       "",
		"https://chant.example.com:8443":                  "AWS",
		"https://example.com/" + strings.Repeat("p", 250): "AWS",
		"http://chant.example.com":                        all,
		"https://chant":                                   all,
		"https://Chant.Internal.":                         all,
		"https://127.0.0.1":                               all,
		"https://10.1.2.3":                                all,
		"https://100.100.1.1":                             all,
		"https://[fd00::1]":                               all,
	} {
		var got []string
		for _, v := range VendorsOf(entries) {
			if v.Refusal(issuer) != "" {
				got = append(got, v.Name)
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: refused by %q, want %q", issuer, got, want)
		}
	}
}

func TestVaultNeedsNoChildTokenUnlessTheOperatorWantsOne(t *testing.T) {
	t.Parallel()
	const name = "TERRAFORM_VAULT_SKIP_CHILD_TOKEN"
	for own, want := range map[string]string{"": "true", name + "=false": "false"} {
		pairs, err := WithRoles(config.CredentialsSet{VaultRole: "r"}, stage.ForPlan, slices.Concat([]string{"VAULT_ADDR=a"}, strings.Fields(own)), "")
		if check(t, err); valueOf(pairs, name) != want {
			t.Errorf("with %q: %v", own, pairs)
		}
	}
}
