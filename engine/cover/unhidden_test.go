package cover

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// policyPlan updates a policy and an output, on an object whose ID has the same account.
func policyPlan(t *testing.T, hex, account, grant string) Side {
	t.Helper()
	s := side(t, part(net, plan(t, hex), entry("policy.p", changeset.Update, write("text", account+" may read", account+" may "+grant))))
	s.Evidence = map[string]*terraform.Evidence{net: {
		Resources: []terraform.ResourceEvidence{{Address: "policy.p", Object: "arn:" + account + ":p"}},
		Outputs:   []terraform.ValueEvidence{{Path: "owner", After: text("account " + account)}},
	}}
	return s
}

func TestAnApprovalFromBeforeTheHiding(t *testing.T) {
	t.Parallel()
	const account, other = "123456789012", "210987654321"
	approved := policyPlan(t, "a", account, "write")
	for name, tt := range map[string]struct {
		account, grant   string
		covered, assumed bool
	}{
		"the same values":   {account, "write", true, true},
		"another secret":    {other, "write", false, true},
		"other public text": {account, "delete", false, false},
	} {
		stored := policyPlan(t, "b", "(sensitive)", tt.grant)
		earlier := policyPlan(t, "b", tt.account, tt.grant)
		fresh := stored.WithUnhidden(earlier.plan(net).Part, earlier.Evidence[net])
		covered, reason := PlanCoveredBy(approved, fresh, net)
		if covered != tt.covered || strings.Contains(reason, other) {
			t.Errorf("%s: covered is %t: %s", name, covered, reason)
		}
		if covered, _ := PlanCoveredBy(approved, stored, net); covered {
			t.Errorf("%s: it is covered without its unhidden form", name)
		}
		if covered, reason := PlanCoveredBy(approved, stored.AssumingUnhidden(approved), net); covered != tt.assumed {
			t.Errorf("%s: assumed to be covered is %t: %s", name, covered, reason)
		}
		before, ok := fresh.BeforeHiding()
		if !ok || before.Doc.Digest != earlier.Doc.Digest || !fresh.Has(earlier.Hash()) || fresh.Hash() != stored.Hash() {
			t.Errorf("%s: the earlier digest or hash is lost, or the present one has changed", name)
		}
	}
}
