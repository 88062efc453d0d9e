package tfoutput

import (
	"fmt"
	"regexp"
	"syscall"
)

// InPlaceOfTarget is advice for a plan that needs -target. It must fit both before and after the merge.
const InPlaceOfTarget = "chant has no `-target` or `-exclude`. Merge the resources that the unknown value comes from in a pull request of their own, " +
	"and add what uses the value once they are applied. If both are merged already, first take out what uses it."

// IfKilled is advice for a command that got SIGKILL.
const IfKilled = "Unless the run was cancelled or timed out, the usual cause is a lack of memory. Give chant more memory, or lower its `workers` setting so that fewer roots run at once."

const printedRoles = " in the Terraform that `chant oidc aws` prints"

// knownErrors have a remedy that Terraform does not name. Most are permissions that a first setup lacks.
var knownErrors = []struct {
	said   *regexp.Regexp
	advice string
}{
	{regexp.MustCompile(`(?i)use the -target|planning option -exclude`), InPlaceOfTarget}, // the latter is OpenTofu's
	{
		regexp.MustCompile(`init exited with .*(permission denied for (database|schema)|must be owner of table|read-only transaction)`),
		"For a PostgreSQL role that only reads, set PG_SKIP_SCHEMA_CREATION, PG_SKIP_TABLE_CREATION and PG_SKIP_INDEX_CREATION to true in the plan credentials.",
	},
	{
		regexp.MustCompile(`No valid credential sources found|could not find default credentials`),
		"Terraform found no cloud credentials. It gets only those that chant has for this environment, under its exact name. See docs/guides/credentials.md.",
	},
	{
		regexp.MustCompile(`not authorized to perform: kms:(Decrypt|GenerateDataKey)|Access to KMS is not allowed`),
		"The AWS role may not use a KMS key. For plans, add the key to kms_keys" + printedRoles + "; every pull request can then decrypt with it. The key's policy must allow it too.",
	},
	{
		regexp.MustCompile(`not authorized to perform: s3:GetObject|S3: HeadObject, https response error StatusCode: 403`),
		"The AWS role may not read an S3 object. For plans, add it to s3_objects" + printedRoles + "; every pull request can then read it.",
	},
	{
		regexp.MustCompile(`not authorized to perform: secretsmanager:GetSecretValue`),
		"The AWS role may not read a secret. For plans, add it to secrets" + printedRoles + "; every pull request can then read it.",
	},
	{
		regexp.MustCompile(`not authorized to perform: sts:AssumeRole\b`),
		"The AWS role may not assume that role. Plans and applies each need their own: see other_accounts" + printedRoles + ", and docs/guides/oidc.md. Never let plans assume a role that can write.",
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
		regexp.MustCompile(`server localhost:8080 was refused|"http://localhost(:8080)?/apis?\b|invalid configuration: no configuration has been provided`),
		"No kubeconfig was found. A root's plan does not get KUBECONFIG: set KUBE_CONFIG_PATH to a read-only one in the plan credentials, and pass that to kubectl with --kubeconfig. See docs/reference/kubernetes.md.",
	},
	{
		regexp.MustCompile(`failed to create limited child token`),
		"The Vault token may not create a child token. Set TERRAFORM_VAULT_SKIP_CHILD_TOKEN=true in the credentials, or grant update on auth/token/create.",
	},
}

// AdviceFor returns advice for the known errors in a failure's text.
func AdviceFor(text string) (advice []string) {
	text = OneLine(text)
	for _, r := range knownErrors {
		if r.said.MatchString(text) {
			advice = append(advice, r.advice)
		}
	}
	return advice
}

// SocketAdvice explains a provider that did not start because the path of its socket in tmp is too long.
// Terraform does not show the provider's own error.
func SocketAdvice(text, tmp string) (advice string, applies bool) {
	const longestName = len("/plugin4294967295")
	excess := len(tmp) + longestName - (len(syscall.RawSockaddrUnix{}.Path) - 1)
	if excess <= 0 || !Contains(text, "unrecognized remote plugin message") {
		return "", false
	}
	return fmt.Sprintf("The path of chant's temporary directory is too long for a provider's socket. Start chant with a TMPDIR that is shorter by %d or more characters.", excess), true
}
