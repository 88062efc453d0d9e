package terraform

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// planOf returns a plan with one change of an instance of module.m.t.n.
func planOf(t *testing.T, change, more string) digest.Value {
	t.Helper()
	plan, err := digest.Decode(fmt.Appendf(nil, `{%s "resource_changes": [{"address": "module.m[\"k\"].t.n[0]", "change": {%s}}]}`, more, change))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func identityDenials(t engine.Target, uses []rootconfig.Use, whole, own digest.Value) (messages []string) {
	p := engine.Planned{Evidence: new(plans.Evidence)}
	judgeIdentities(&p, identityPlaces(t, uses, whole, own))
	for _, o := range p.Evidence.Objections {
		messages = append(messages, o.Message)
	}
	return messages
}

func TestAValueThatNamesThePlanIdentity(t *testing.T) {
	t.Parallel()
	const callers = `"prior_state": {"values": {"root_module": {"child_modules": [{"resources": [
		{"address": "module.m[\"k\"].data.aws_caller_identity.me", "mode": "data", "type": "aws_caller_identity",
		 "values": {"account_id": "111122223333", "arn": "arn:aws:sts::111122223333:assumed-role/infra-plan/s", "user_id": "AROAEXAMPLE1:s"}},
		{"address": "data.aws_caller_identity.root", "mode": "data", "type": "aws_caller_identity",
		 "values": {"account_id": "444455556666", "arn": "arn:aws:iam::444455556666:root", "user_id": "444455556666"}},
		{"address": "data.azurerm_client_config.me", "mode": "data", "type": "azurerm_client_config", "values": {"object_id": "0b1ec700-aa", "tenant_id": "7e4a4700-aa"}},
		{"address": "data.google_client_openid_userinfo.me", "mode": "data", "type": "google_client_openid_userinfo", "values": {"email": "plan@p.example"}}
	]}]}}},`
	const role = `"arn:aws:iam::111122223333:role/infra-plan"`
	created := func(after string) string { return `"actions": ["create"], "after": {` + after + `}` }
	uses := []rootconfig.Use{{Kind: rootconfig.Argument, Address: "module.m.t.n", Argument: "made", Source: "module.m.data.aws_caller_identity.me"}}
	for change, want := range map[string]string{
		created(`"a": "arn:aws:sts::111122223333:assumed-role/infra-plan/s"`):                        "a",
		created(`"a": "{\"AWS\":\"arn:aws:iam::111122223333:role/ci/infra-plan\"}"`):                 "a",
		created(`"a": "AROAEXAMPLE1:*"`):                                                             "a",
		created(`"role": "infra-plan", "name": "infra-plan"`):                                        "role",
		created(`"a": [{"object_id": "0B1EC700-AA"}], "b": "7e4a4700-aa"`):                           "a",
		created(`"a": "serviceAccount:plan@p.example"`):                                              "a",
		created(``) + `, "after_unknown": {"made": true, "id": true}`:                                "made",
		`"actions": ["read"], "after": {"a": [` + role + `]}`:                                        "a",
		created(`"tags": {"by": ` + role + `}`):                                                      "",
		created(`"a": "111122223333", "b": "arn:aws:iam::444455556666:root"`):                        "",
		created(`"a": "arn:aws:iam::111122223333:role/infra-planner"`):                               "",
		`"actions": ["update"], "before": {"a": ` + role + `}, "after": {"a": ` + role + `, "b": 1}`: "",
		`"actions": ["delete"], "before": {"a": ` + role + `}`:                                       "",
	} {
		plan := planOf(t, change, callers)
		got := identityDenials(engine.Target{OtherIdentity: true}, uses, plan, plan)
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.HasSuffix(got[0], "named in module.m.t.n."+want+".")) {
			t.Errorf("%s: got %q, want %q", change, got, want)
		}
		if got := identityDenials(engine.Target{}, uses, plan, plan); got != nil {
			t.Errorf("with one identity: %q", got)
		}
	}
	var tagged engine.Planned
	if judgeIdentities(&tagged, map[string][]string{"aws_caller_identity": {"t.n.tags", "output.by"}}); len(tagged.Warnings) != 1 {
		t.Errorf("for a tag and an output: %q", tagged.Warnings)
	}
	named := planOf(t, created(`"a": `+role), callers)
	if got := identityDenials(engine.Target{OtherIdentity: true, SameIdentityIn: []string{"aws"}}, nil, named, named); got != nil {
		t.Errorf("with one identity in AWS: %q", got)
	}
	fixed := planOf(t, created(`"a": `+role), callers+`"configuration": {"provider_config": {"aws": {"expressions": {"assume_role": [{"role_arn": {"constant_value": `+role+`}}]}}}},`)
	if got := identityDenials(engine.Target{OtherIdentity: true}, nil, fixed, fixed); got != nil {
		t.Errorf("with a role that both phases assume: %q", got)
	}
}

func TestATokenIsRenewedOnlyWhereTheNewPlanCanBeCovered(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		kind             rootconfig.UseKind
		argument, change string
		replan           bool
		warning          string
	}{
		{rootconfig.Configuration, "", `"actions": ["no-op"]`, true, "planned again"},
		{rootconfig.Provisioner, "provisioner", `"actions": ["delete", "create"]`, true, "the provisioner of module.m.t.n"},
		{rootconfig.Provisioner, "provisioner", `"actions": ["update"]`, false, ""},
		{rootconfig.Argument, "a", `"actions": ["create"], "after": {"a": "token"}`, false, "volatile"},
		{rootconfig.Argument, "a", `"actions": ["update"], "after_unknown": {"a": true}`, true, "may reach module.m.t.n.a,"},
		{rootconfig.Argument, "a_wo", `"actions": ["create"], "after": {"a_wo": null}`, true, "planned again"},
		{rootconfig.Argument, "a", `"actions": ["read"], "after": {"a": "token"}`, true, "planned again"},
		{rootconfig.Argument, "a", `"actions": ["update"], "before": {"a": "ignored"}, "after": {"a": "ignored"}`, false, ""},
	} {
		replan, warnings := judgeTokens([]rootconfig.Use{{Kind: tt.kind, Address: "module.m.t.n", Argument: tt.argument}}, planOf(t, tt.change, ""))
		if replan != tt.replan || (len(warnings) == 0) != (tt.warning == "") || !strings.Contains(strings.Join(warnings, ""), tt.warning) {
			t.Errorf("%+v: got %t, %q", tt, replan, warnings)
		}
	}
}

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
		if got := adviceFor(said); len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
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
		if advice, got := socketAdvice(c.text, c.tmp); got != c.want || got && !strings.Contains(advice, "TMPDIR") {
			t.Errorf("%q in %q: got %q, want advice: %v", c.text, c.tmp, advice, c.want)
		}
	}
}

func TestAzurePlansRegisterNothingUnlessSomeoneChose(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ env, code, want string }{
		{"ARM_CLIENT_ID=c", "", "ARM_RESOURCE_PROVIDER_REGISTRATIONS=none"},
		{"ARM_CLIENT_ID=c ARM_RESOURCE_PROVIDER_REGISTRATIONS=core", "", ""},
		{"ARM_CLIENT_ID=c ARM_SKIP_PROVIDER_REGISTRATION=true", "", ""},
		{"ARM_CLIENT_ID=c", "provider azurerm { skip_provider_registration = true }", ""},
		{"AWS_REGION=r", "", ""},
	} {
		s := newSite(t, map[string]string{"roots/net/main.tf": backend + tt.code})
		s.target.Credentials, s.target.OtherIdentity = strings.Fields(tt.env), true
		w, err := s.driver().opener.openFor(t.Context(), engine.Planned{Target: s.target}, false, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := w.planner.readerSettings(); !slices.Equal(got, strings.Fields(tt.want)) {
			t.Errorf("%+v: got %q", tt, got)
		}
		w.close()
	}
}
