package cover

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/plans/terraform"
)

func action(values, unknown string) string {
	return created("1", "false") + fmt.Sprintf(`, "action_invocations": [{"address": "action.run.x", "type": "run", "config_values": %s, "config_unknown": %s}]`, values, unknown)
}

func TestTheArgumentsOfActions(t *testing.T) {
	t.Parallel()
	staging := action(`{"to": ["staging", "a"]}`, "{}")
	for name, c := range map[string]struct {
		approved, fresh, reason string
		volatile                []string
	}{
		"the same":        {approved: staging, fresh: staging},
		"another":         {approved: staging, fresh: action(`{"to": ["prod", "a"]}`, "{}"), reason: "`to.0` is \"prod\" now"},
		"one more":        {approved: staging, fresh: action(`{"to": ["staging", "a"], "force": true}`, "{}"), reason: "`force` is true now"},
		"one fewer":       {approved: staging, fresh: action(`{}`, "{}"), reason: "`to` is not set now"},
		"none before":     {approved: action(`{}`, "{}"), fresh: staging, reason: "`to` is"},
		"an unknown leaf": {approved: action(`{"to": ["staging", null]}`, `{"to": [false, true]}`), fresh: staging},
		"beside it":       {approved: action(`{"to": ["dev", null]}`, `{"to": [false, true]}`), fresh: staging, reason: "`to.0`"},
		"volatile":        {approved: staging, fresh: action(`{"to": ["prod"]}`, "{}"), volatile: []string{"action.run.x.to"}},
	} {
		ok, reason := PlanCoveredBy(planned(t, c.approved, c.volatile...), planned(t, c.fresh, c.volatile...), net)
		if ok != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: covered %v: %s", name, ok, reason)
		}
	}
}

func TestAnApprovalWithoutTheEvidenceOfActionsStillCounts(t *testing.T) {
	t.Parallel()
	fresh := planned(t, action(`{"to": "staging"}`, "{}"))
	released := fresh.withoutActions()
	if ok, reason := PlanCoveredBy(released, fresh, net); !ok || released.Hash() == fresh.Hash() || !fresh.Has(released.Hash()) {
		t.Errorf("covered %v: %s", ok, reason)
	}
}

// distinct gives a plan a digest of its own, so that its changes are compared.
func distinct(t *testing.T, s Side, hex string) Side {
	t.Helper()
	s.Doc.Members[0].PlanDigest = plan(t, hex)
	return s
}

func TestAPlanOnTopOfAMergeThatHasApplied(t *testing.T) {
	t.Parallel()
	change := func(actions, id string, before, after int) string {
		return resource(actions, fmt.Sprintf(`{"id": %q, "n": %d}`, id, before), fmt.Sprintf(`{"id": %q, "n": %d}`, id, after), "{}")
	}
	create := func(n int) string { return resource("create", "null", fmt.Sprintf(`{"n": %d}`, n), `{"id": true}`) }
	update := func(before, after int) string { return change("update", "i", before, after) }
	for name, c := range map[string]struct {
		first, approved, fresh string
		covered                bool
	}{
		"the rest of an update":           {update(1, 2), update(1, 3), update(2, 3), true},
		"from a value that nobody set":    {update(1, 2), update(1, 3), update(7, 3), false},
		"to another value":                {update(1, 2), update(1, 3), update(2, 4), false},
		"a merge that it did not include": {update(0, 2), update(1, 3), update(2, 3), false},
		"another object":                  {update(1, 2), update(1, 3), change("update", "other", 2, 3), false},
		"the rest of a creation":          {create(2), create(3), update(2, 3), true},
		"an object that was not created":  {create(2), create(3), change("update", "other", 2, 3), false},
		"a further replacement":           {change("delete,create", "i", 1, 2), change("delete,create", "i", 1, 3), change("delete,create", "i", 2, 3), false},
	} {
		m := Merge{PR: 2, Side: distinct(t, planned(t, c.approved), "a"), Applied: func(string) []Applied {
			return []Applied{{Side: planned(t, c.first), Created: map[string]string{"a.x": terraform.ObjectHash("a.x", "i")}}}
		}}
		if v := Decide([]Merge{m}, distinct(t, planned(t, c.fresh), "b"), nil).Members[0]; (v.Status == Covered) != c.covered {
			t.Errorf("%s: %s %s", name, v.Status, v.Reason)
		}
	}
}

func TestAnyRemainingPlanCoversAChange(t *testing.T) {
	t.Parallel()
	to := func(n, hex string) Side {
		return distinct(t, planned(t, resource("update", `{"n": 1}`, `{"n": `+n+`}`, "{}")), hex)
	}
	merges := []Merge{{PR: 3, Commit: "c3", Side: to("2", "a")}, {PR: 2, Commit: "c2", Side: to("3", "b")}}
	if v := Sum(merges, to("3", "c"), nil).Members[0]; v.Status != Covered {
		t.Error(v.Reason)
	}
	merges[0].OnTopOf = []string{"c2"}
	if Sum(merges, to("3", "c"), nil).Complete() {
		t.Error("a plan counts although a newer one shows the sum")
	}
}
