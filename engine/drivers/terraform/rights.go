package terraform

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// readerSettings keeps Azure's provider from registering resource providers in a plan, which a reader may not do.
// The provider refuses this setting beside the older one, so any choice of the operator or of the root stays.
func (w *workdir) readerSettings() []string {
	const name = "ARM_RESOURCE_PROVIDER_REGISTRATIONS"
	_, azure := w.lookupEnv("ARM_CLIENT_ID")
	_, chosen := w.lookupEnv(name)
	_, older := w.lookupEnv("ARM_SKIP_PROVIDER_REGISTRATION")
	if !azure || chosen || older || !w.t.OtherIdentity {
		return nil
	}
	for _, module := range w.modulesByKey() {
		if slices.ContainsFunc(module, func(f tffiles.File) bool { return bytes.Contains(f.Text, []byte("skip_provider_registration")) }) {
			return nil
		}
	}
	return []string{name + "=none"}
}

const printedRoles = " in the Terraform that `chant oidc aws` prints"

// refusals are the errors of rights that a first set-up lacks.
var refusals = []struct {
	said   *regexp.Regexp
	advice string
}{
	{
		regexp.MustCompile(`not authorized to perform: kms:(Decrypt|GenerateDataKey)|Access to KMS is not allowed`),
		"The AWS role may not use a KMS key. For plans, add the key to kms_keys" + printedRoles + "; every pull request can then decrypt with it. The key's policy must allow it too.",
	},
	{
		regexp.MustCompile(`not authorized to perform: secretsmanager:GetSecretValue`),
		"The AWS role may not read a secret. For plans, add it to secrets" + printedRoles + "; every pull request can then read it.",
	},
	{
		regexp.MustCompile(`not authorized to perform: sts:AssumeRole\b`),
		"The AWS role may not assume that role. Plans and applies each need their own: see other_accounts" + printedRoles + ", and docs/oidc.md. Never let plans assume a role that can write.",
	},
	{
		regexp.MustCompile(`not authorized to perform: iam:(Create|Put|Attach|Detach|Delete|Update|Tag|Untag|Add|Remove|PassRole)`),
		"The AWS role may not make this change in IAM. See manage_iam" + printedRoles + ". It never covers roles and policies whose names start with chant-.",
	},
	{
		regexp.MustCompile(`(?i)perform action '?Microsoft\.Storage/storageAccounts/listKeys`),
		"The Azure identity may not list a storage account's keys, which can write. For the backend, set ARM_USE_AZUREAD=true in the credentials, and grant Storage Blob Data Reader to plans and Storage Blob Data Contributor to applies.",
	},
	{
		regexp.MustCompile(`(?i)perform action '?[\w.]+/register/action|permissions to register Resource Providers`),
		`The Azure identity may not register resource providers. Set resource_provider_registrations = "none" in the provider, or skip_provider_registration = true before version 4.`,
	},
	{
		regexp.MustCompile(`failed to create limited child token`),
		"The Vault token may not create a child token. Set TERRAFORM_VAULT_SKIP_CHILD_TOKEN=true in the credentials, or grant update on auth/token/create.",
	},
}

// missingRights returns advice for the refusals in a failure's text.
func missingRights(text string) (advice []string) {
	text = oneLine(text)
	for _, r := range refusals {
		if r.said.MatchString(text) {
			advice = append(advice, r.advice)
		}
	}
	return advice
}
