package tfoutput

import (
	"strings"
	"testing"
)

func TestAdviceForMissingRights(t *testing.T) {
	t.Parallel()
	for said, want := range map[string]string{
		"Error: No valid credential sources found":                                                "no cloud credentials",
		"google: could not find default credentials":                                              "no cloud credentials",
		"AccessDenied: User: u is not authorized to\nperform: kms:Decrypt on resource: k":         "kms_keys",
		"User: u is not authorized to perform: secretsmanager:GetSecretValue on resource: s":      "to secrets",
		"operation error S3: HeadObject, https response error StatusCode: 403, RequestID: r":      "s3_objects",
		"User: u is not authorized to perform: sts:AssumeRole on resource: r":                     "other_accounts",
		"User: u is not authorized to perform: iam:CreateRole on resource: r":                     "manage_iam",
		"no authorization to perform action 'Microsoft.Storage/storageAccounts/listKeys/action'":  "ARM_USE_AZUREAD",
		"Error: failed to create limited child token: Error making API request":                   "SKIP_CHILD_TOKEN",
		"The connection to the server localhost:8080 was refused":                                 "KUBE_CONFIG_PATH",
		`Error: Get "http://localhost/api/v1/namespaces/a": dial tcp`:                             "KUBE_CONFIG_PATH",
		"User: u is not authorized to perform: sts:AssumeRoleWithWebIdentity on resource: a role": "",
	} {
		if got := AdviceFor(said); len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%s: got %q", said, got)
		}
	}
}

func TestALongTemporaryDirectoryIsNamedAsTheCause(t *testing.T) {
	t.Parallel()
	const silent = "failed to instantiate provider: Unrecognized remote\nplugin message: "
	long := "/" + strings.Repeat("d", 99)
	for _, c := range []struct {
		text, tmp string
		want      bool
	}{{silent, long, true}, {silent, long[:80], false}, {silent, "", false}, {"Error: Invalid reference", long, false}} {
		if advice, got := SocketAdvice(c.text, c.tmp); got != c.want || got && !strings.Contains(advice, "TMPDIR") {
			t.Errorf("%q in %q: got %q, want advice: %v", c.text, c.tmp, advice, c.want)
		}
	}
}
