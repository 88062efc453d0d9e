package cover

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// route is the JSON of a plan that creates one resource with a key and a value.
func route(key, value string) string {
	return fmt.Sprintf(`{"format_version": "1.2", "resource_changes": [{"address": "route.r[\"%s\"]", "mode": "managed", "type": "route", "name": "r",
		"change": {"actions": ["create"], "before": null, "after": {"to": %s}, "after_unknown": {"id": true}}}]}`, key, value)
}

// readerPlan returns the plan of a reader of net.ids. It is a preview if that value has the stand-in <new>.
func readerPlan(t *testing.T, text, ids string) Side {
	t.Helper()
	standIns := standin.Set{digest.StringOf("<new>")}
	raw := decoded(t, text)
	shown := terraform.WithoutStandIns(raw, standIns)
	p, err := terraform.Part("app", shown, terraform.Options{Planner: "terraform"})
	if err != nil {
		t.Fatal(err)
	}
	d, err := terraform.PlanDigest(raw)
	if err != nil {
		t.Fatal(err)
	}
	p.Member.PlanDigest = &d
	s := side(t, p)
	evidence := terraform.EvidenceOf(shown, shown, nil, nil)
	s.Evidence = map[string]*terraform.Evidence{"app": evidence}
	if !strings.Contains(ids, "<new>") {
		evidence.Produced = map[string]digest.Value{"net.ids": decoded(t, ids)}
		return s.WithInputs(map[string]map[string]string{"app": {"net.ids": ids}})
	}
	evidence.Overlay = map[string]string{"net.ids": ids}
	evidence.Preview, _ = terraform.PreviewOf(raw, raw, standIns)
	evidence.Preview.Reads = map[string]map[string]digest.Value{"net.ids": {"net.ids": decoded(t, ids)}}
	return s
}

func TestAPreviewCoversOnlyItsOwnResult(t *testing.T) {
	t.Parallel()
	const previewed, produced = `["m", "<new>"]`, `["m", "b"]`
	for name, c := range map[string]struct {
		preview, fresh, ids string
		covered             bool
	}{
		"the value":                  {route("x", `"<new>"`), route("x", `"b"`), produced, true},
		"within a text":              {route("x", `"via <new>"`), route("x", `"via b"`), produced, true},
		"in an address":              {route("<new>", `1`), route("b", `1`), produced, true},
		"in a key":                   {route("x", `{"<new>": 1}`), route("x", `{"b": 1}`), produced, true},
		"in a set":                   {route("x", `["m", "<new>"]`), route("x", `["b", "m"]`), produced, true},
		"the same preview":           {route("x", `"<new>"`), route("x", `"<new>"`), previewed, true},
		"another value":              {route("x", `"<new>"`), route("x", `"c"`), produced, false},
		"another text":               {route("x", `"private <new>"`), route("x", `"public b"`), produced, false},
		"another address":            {route("<new>", `1`), route("c", `1`), produced, false},
		"another value at that key":  {route("x", `{"<new>": 1}`), route("x", `{"b": 2}`), produced, false},
		"known items in a new order": {route("x", `[{"n": 1}, {"n": 2}, {"n": "<new>"}]`), route("x", `[{"n": 2}, {"n": 1}, {"n": "b"}]`), produced, false},
		"another branch":             {route("x", `"private"`), route("x", `"public"`), produced, false},
		"another preview":            {route("x", `"private <new>"`), route("x", `"public <new>"`), previewed, false},
		"another known output":       {route("x", `"<new>"`), route("x", `"b"`), `["other", "b"]`, false},
	} {
		v := ByApproved(readerPlan(t, c.preview, previewed), readerPlan(t, c.fresh, c.ids), nil).Members[0]
		if (v.Status == Covered) != c.covered {
			t.Errorf("%s: %s: %s", name, v.Status, v.Reason)
		}
	}
}

func TestAPreviewNeedsAValueThatAnApplyProduced(t *testing.T) {
	t.Parallel()
	preview := readerPlan(t, route("x", `"<new>"`), `["<new>"]`)
	fresh := readerPlan(t, route("x", `"b"`), `["b"]`)
	hash := fresh.Hash()
	fresh.Evidence["app"].Produced = nil
	if v := ByApproved(preview, fresh, nil).Members[0]; v.Status == Covered || !strings.Contains(v.Reason, "`net.ids`") {
		t.Errorf("%s: %s", v.Status, v.Reason)
	}
	if fresh.Hash() != hash {
		t.Error("the produced values are part of the hash")
	}
	if other := readerPlan(t, route("x", `"via <new>"`), `["<new>"]`); other.Hash() == preview.Hash() || other.Doc.Digest == preview.Doc.Digest {
		t.Error("two previews that look alike can be approved by one line")
	}
}

func TestAReasonGivesNoStandInAsAValue(t *testing.T) {
	t.Parallel()
	const ids = `["m", "<new>"]`
	for fresh, want := range map[string]string{
		`"<new>"`: "is known only after apply now", `"via <new>"`: `is "via (known after apply)" now`, ids: `is ["m","(known after apply)"] now`,
	} {
		v := ByApproved(readerPlan(t, route("x", `"old <new>"`), ids), readerPlan(t, route("x", fresh), ids), nil).Members[0]
		if !strings.Contains(v.Reason, want) || strings.Contains(v.Reason, "new") {
			t.Errorf("for %s, got %q", fresh, v.Reason)
		}
	}
}
