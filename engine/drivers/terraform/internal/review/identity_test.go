package review

import (
	"fmt"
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
	JudgeIdentities(&p, IdentityPlaces(t, uses, whole, own))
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
	if JudgeIdentities(&tagged, map[string][]string{"aws_caller_identity": {"t.n.tags", "output.by"}}); len(tagged.Warnings) != 1 {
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
		replan, warnings := JudgeTokens([]rootconfig.Use{{Kind: tt.kind, Address: "module.m.t.n", Argument: tt.argument}}, planOf(t, tt.change, ""))
		if replan != tt.replan || (len(warnings) == 0) != (tt.warning == "") || !strings.Contains(strings.Join(warnings, ""), tt.warning) {
			t.Errorf("%+v: got %t, %q", tt, replan, warnings)
		}
	}
}
