package credentials

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
)

const (
	awsAudience   = "sts.amazonaws.com"
	azureAudience = "api://AzureADTokenExchange"
	googleConfig  = "google.json"
)

// cloud is how one vendor's programs find a role and its token.
type cloud struct {
	setting        string
	file, audience string
	pairs          []string
	// conflicts are the variables that would select another identity.
	conflicts []string
}

// cloudsOf returns the clouds in which a credential set has roles. Their files are in dir.
func cloudsOf(s config.CredentialsSet, kind stage.CredentialKind, dir string) (clouds []cloud) {
	if file := filepath.Join(dir, "aws"); s.AWSRole != "" {
		clouds = append(clouds, cloud{
			setting: "awsRole", file: file, audience: awsAudience,
			// The session's name is constant, because plans can show it.
			pairs:     []string{"AWS_ROLE_ARN=" + s.AWSRole, "AWS_WEB_IDENTITY_TOKEN_FILE=" + file, "AWS_ROLE_SESSION_NAME=chant-" + string(kind)},
			conflicts: []string{"AWS_ACCESS_KEY_ID", "AWS_PROFILE"},
		})
	}
	if file, settings := filepath.Join(dir, "google"), filepath.Join(dir, googleConfig); s.GoogleProvider != "" {
		clouds = append(clouds, cloud{
			setting: "googleProvider", file: file, audience: "https://iam.googleapis.com/" + s.GoogleProvider,
			// The sandbox shares only the files that a variable names.
			pairs:     []string{"GOOGLE_APPLICATION_CREDENTIALS=" + settings, "CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE=" + settings, "GOOGLE_OIDC_TOKEN_FILE=" + file},
			conflicts: []string{"GOOGLE_CREDENTIALS", "GOOGLE_OAUTH_ACCESS_TOKEN", "GOOGLE_CLOUD_KEYFILE_JSON", "GCLOUD_KEYFILE_JSON"},
		})
	}
	if file := filepath.Join(dir, "azure"); s.AzureClient != "" {
		clouds = append(clouds, cloud{
			setting: "azureClient", file: file, audience: azureAudience,
			pairs: []string{
				"ARM_USE_OIDC=true", "ARM_TENANT_ID=" + s.AzureTenant, "ARM_CLIENT_ID=" + s.AzureClient, "ARM_OIDC_TOKEN_FILE_PATH=" + file,
				"AZURE_TENANT_ID=" + s.AzureTenant, "AZURE_CLIENT_ID=" + s.AzureClient, "AZURE_FEDERATED_TOKEN_FILE=" + file,
			},
			conflicts: []string{"ARM_CLIENT_SECRET", "ARM_CLIENT_CERTIFICATE", "ARM_CLIENT_CERTIFICATE_PATH", "ARM_OIDC_TOKEN", "ARM_ACCESS_TOKEN"},
		})
	}
	if s.VaultRole != "" {
		clouds = append(clouds, cloud{setting: "vaultRole", conflicts: []string{"VAULT_TOKEN"}})
	}
	return clouds
}

// WithRoles adds the variables of a set's roles to its own, as if their tokens were in dir.
func WithRoles(s config.CredentialsSet, kind stage.CredentialKind, own []string, dir string) ([]string, error) {
	pairs := own
	for _, c := range cloudsOf(s, kind, dir) {
		for _, pair := range slices.Concat(c.conflicts, c.pairs) {
			if name, value, _ := strings.Cut(pair, "="); valueOf(own, name) != "" && valueOf(own, name) != value {
				return nil, fmt.Errorf("the %s credentials have both %s and %s; remove one", kind, c.setting, name)
			}
		}
		pairs = slices.Concat(pairs, c.pairs)
	}
	if s.VaultRole != "" && valueOf(own, "VAULT_ADDR") == "" {
		return nil, fmt.Errorf("the %s credentials have vaultRole; add the variable VAULT_ADDR", kind)
	}
	// Use the role's token directly, since it belongs to one step. A child token would need another right, and would not be renewed.
	if name := "TERRAFORM_VAULT_SKIP_CHILD_TOKEN"; s.VaultRole != "" && valueOf(own, name) == "" {
		pairs = append(pairs, name+"=true")
	}
	return pairs, nil
}

func valueOf(pairs []string, name string) (value string) {
	for _, pair := range pairs {
		if rest, found := strings.CutPrefix(pair, name+"="); found {
			value = rest
		}
	}
	return value
}

// externalAccount returns the file that tells Google's clients how to exchange the token in dir.
func externalAccount(s config.CredentialsSet, dir string) ([]byte, error) {
	account := struct { //nolint:gosec // it has no secret
		Type        string            `json:"type"`
		Audience    string            `json:"audience"`
		TokenType   string            `json:"subject_token_type"`
		TokenURL    string            `json:"token_url"`
		Source      map[string]string `json:"credential_source"`
		Impersonate string            `json:"service_account_impersonation_url,omitempty"`
	}{
		Type: "external_account", Audience: "//iam.googleapis.com/" + s.GoogleProvider, TokenType: "urn:ietf:params:oauth:token-type:jwt",
		TokenURL: "https://sts.googleapis.com/v1/token", Source: map[string]string{"file": filepath.Join(dir, "google")},
	}
	if s.GoogleServiceAccount != "" {
		account.Impersonate = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/" + s.GoogleServiceAccount + ":generateAccessToken"
	}
	return json.Marshal(account)
}
