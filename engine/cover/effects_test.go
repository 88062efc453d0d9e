package cover

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// planned reads plan JSON as the driver does, and stores its evidence as the ledger does.
func planned(t *testing.T, text string, volatile ...string) Side {
	t.Helper()
	raw, err := digest.Decode([]byte("{" + text + "}"))
	if err != nil {
		t.Fatal(err)
	}
	raw = terraform.Volatile(raw, volatile)
	p, err := terraform.Part(net, raw, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s, stored := side(t, p), side(t, p)
	s.Evidence = map[string]*terraform.Evidence{net: terraform.EvidenceOf(raw, raw, volatile, nil)}
	data, err := json.Marshal(s.Evidence)
	if err == nil {
		err = json.Unmarshal(data, &stored.Evidence)
	}
	if err != nil || s.Hash() != stored.Hash() {
		t.Fatalf("storing the evidence changes its hash: %v", err)
	}
	return stored
}

func resource(actions, before, after, unknown string) string {
	actions, deposed, _ := strings.Cut(actions, " deposed ")
	return fmt.Sprintf(`"resource_changes": [{"address": "a.x", "type": "a", "deposed": %q, "change": {"actions": ["%s"], "before": %s, "after": %s, "after_unknown": %s}}]`,
		deposed, strings.ReplaceAll(actions, ",", `","`), before, after, unknown)
}

func created(value, unknown string) string {
	return resource("create", "null", `{"n": `+value+`}`, `{"n": `+unknown+`}`)
}

func output(before, after, unknown string) string {
	return fmt.Sprintf(`"output_changes": {"o": {"actions": ["update"], "before": %s, "after": %s, "after_unknown": %s}}`, before, after, unknown)
}

func TestEffects(t *testing.T) {
	t.Parallel()
	const old = `{"id": "i-1", "n": 1, "size": 5}`
	destroy := func(before string) string { return resource("delete", before, "null", "{}") }
	update := func(before, after string) string { return resource("update", before, after, "{}") }
	replace := func(actions string) string { return resource(actions, old, `{"n": 2, "size": 5}`, `{"id": true}`) }
	create := func(after string) string { return resource("create", "null", after, `{"id": true}`) }
	deposed := func(before string) string { return resource("delete deposed k", before, "null", "{}") }
	tags := func(was, is string) string {
		return update(`{"id": "i-1", "tags": `+was+`}`, `{"id": "i-1", "tags": `+is+`}`)
	}
	const noise = `, "action_invocations": [{"address": "x"}]` // gives the approved plan another digest
	for name, tt := range map[string]struct {
		approved, fresh     string
		attempted, released bool
		volatile            []string
		why                 string // "" if it is covered
	}{
		"the same object":               {approved: destroy(old), fresh: destroy(`{"id": "i-1", "n": 7}`)},
		"another object":                {approved: destroy(old), fresh: destroy(`{"id": "i-2", "n": 1, "size": 5}`), why: "`a.x`: the object is \"i-2\" now, \"i-1\" was approved"},
		"another updated object":        {approved: update(old, `{"id": "i-1", "n": 2, "size": 5}`), fresh: update(`{"id": "i-2", "n": 1}`, `{"id": "i-2", "n": 2}`), why: "i-2"},
		"the same values without an ID": {approved: destroy(`{"n": 1}`), fresh: destroy(`{"n": 1}`)},
		"other values without an ID":    {approved: destroy(`{"n": 1}`), fresh: destroy(`{"n": 2}`), why: "the object is sha256:"},

		"a replacement becomes a destroy":       {approved: replace("delete,create"), fresh: destroy(old), attempted: true, why: "delete now, replace was approved"},
		"also one that creates first":           {approved: replace("create,delete"), fresh: destroy(old), attempted: true, why: "delete now"},
		"the create after its destroy":          {approved: replace("delete,create"), fresh: create(`{"n": 2, "size": 5}`), attempted: true},
		"a create without an attempt":           {approved: replace("delete,create"), fresh: create(`{"n": 2, "size": 5}`), why: "create now"},
		"a create although it creates first":    {approved: replace("create,delete"), fresh: create(`{"n": 2, "size": 5}`), attempted: true, why: "create now"},
		"a create of another value":             {approved: replace("delete,create"), fresh: create(`{"n": 3, "size": 5}`), attempted: true, why: "`n` is 3 now, 2 was"},
		"a create that changes what stayed":     {approved: replace("delete,create"), fresh: create(`{"n": 2, "size": 9}`), attempted: true, why: "`size` is 9 now, 5 was"},
		"a create that drops what stayed":       {approved: replace("delete,create"), fresh: create(`{"n": 2}`), attempted: true, why: "`size` is not set now"},
		"a create that adds a value":            {approved: replace("delete,create"), fresh: create(`{"n": 2, "size": 5, "z": 1}`), attempted: true, why: "`z` is 1 now"},
		"a replacement that writes what stayed": {approved: replace("delete,create"), fresh: resource("delete,create", `{"id": "i-1", "n": 1}`, `{"n": 2, "size": 5}`, `{"id": true}`), why: "`size`"},
		"the destroy after its create":          {approved: replace("create,delete"), fresh: deposed(old), attempted: true},
		"a deposed object without an attempt":   {approved: replace("create,delete"), fresh: deposed(old), why: "delete now"},
		"another deposed object":                {approved: replace("create,delete"), fresh: deposed(`{"id": "i-0"}`), attempted: true, why: "i-0"},

		"an unknown leaf takes a value": {approved: created(`{"from": "a"}`, `{"group": true}`), fresh: created(`{"from": "a", "group": "g"}`, "{}")},
		"a known leaf beside it":        {approved: created(`{"from": "a"}`, `{"group": true}`), fresh: created(`{"from": "b"}`, `{"group": true}`), why: "`n.from` is \"b\" now, \"a\" was approved"},
		"a new leaf beside it":          {approved: created(`{}`, `{"group": true}`), fresh: created(`{"from": "b"}`, `{"group": true}`), why: "`n.from`"},
		"a known leaf becomes unknown":  {approved: created(`{"from": "a"}`, `{"group": true}`), fresh: created("null", "true"), why: "known only after apply"},
		"a null leaf becomes unknown":   {approved: created(`{"from": null}`, `{}`), fresh: created(`{}`, `{"from": true}`), why: "`n.from` is known only after apply"},
		"a longer list":                 {approved: created(`["b", null]`, `[false, true]`), fresh: created(`["b", "c", "d"]`, "false"), why: "`n` is"},
		"a set in its new order":        {approved: created(`["b", null]`, `[false, true]`), fresh: created(`["a", "b"]`, "false")},
		"a list in another order":       {approved: created(`["b", null]`, `[false, true]`), fresh: created(`["c", "b"]`, "false"), why: "`n.0`"},
		"a set without a known element": {approved: created(`["b", null]`, `[false, true]`), fresh: created(`["a", "c"]`, "false"), why: "`n.0`"},
		"known elements that swap":      {approved: created(`[1, 2, null]`, `[false, false, true]`), fresh: created(`[2, 1, 3]`, "false"), why: "`n.0`"},
		"unknown elements that swap":    {approved: created(`[{"p": 1}, {"p": 2}]`, `[{"g": true}, {"g": true}]`), fresh: created(`[{"p": 2}, {"p": 1}]`, `[{"g": true}, {"g": true}]`), why: "`n.0.p`"},
		"elements match one to one":     {approved: created(`[null, {"p": 1}]`, `[true, {"g": true}]`), fresh: created(`[{"p": 1, "g": 1}, {"p": 9}]`, "false")},
		"two do not match one":          {approved: created(`[{"p": 1}, {"p": 1}]`, `[{"g": true}, {"g": true}]`), fresh: created(`[{"p": 1, "g": 1}, {"p": 9, "g": 1}]`, "false"), why: "`n.1.p`"},

		"two changes to one attribute":   {approved: tags(`{"a": 1, "b": 1}`, `{"a": 2, "b": 1}`), fresh: tags(`{"a": 1, "b": 2}`, `{"a": 2, "b": 2}`), why: "`tags` has changed"},
		"a volatile leaf":                {approved: tags(`{"a": 1, "at": 1}`, `{"a": 2, "at": 2}`), fresh: tags(`{"a": 1, "at": 3}`, `{"a": 2, "at": 4}`), volatile: []string{"a.x.tags.at"}},
		"a volatile leaf that was unset": {approved: tags(`null`, `{"at": 2}`), fresh: tags(`{"at": 3}`, `{"at": 4}`), volatile: []string{"a.x.tags.at"}},
		"a new value beside it":          {approved: tags(`{"a": 1, "at": 1}`, `{"a": 2, "at": 2}`), fresh: tags(`{"a": 1, "at": 1}`, `{"a": 3, "at": 4}`), volatile: []string{"a.x.tags.at"}, why: "`tags.a` is 3"},
		"an old value beside it":         {approved: tags(`{"a": 1, "at": 1}`, `{"a": 2, "at": 2}`), fresh: tags(`{"a": 0, "at": 1}`, `{"a": 2, "at": 4}`), volatile: []string{"a.x.tags.at"}, why: "has changed"},
		"a timestamp":                    {approved: created(`"2030-01-01T10:00:00Z"`, "false"), fresh: created(`"2030-01-01T10:00:07Z"`, "false"), why: "`volatile`"},

		"the same output":               {approved: output(`"a"`, `"b"`, "false"), fresh: output(`"z"`, `"b"`, "false")},
		"another output value":          {approved: output(`"a"`, `"b"`, "false"), fresh: output(`"a"`, `"c"`, "false"), why: "`output.o` is \"c\" now, \"b\" was approved"},
		"an output that was not shown":  {approved: destroy(old), fresh: output(`"a"`, `"c"`, "false"), why: "did not change it"},
		"an output that was unknown":    {approved: output(`"a"`, "null", "true"), fresh: output(`"a"`, `{"c": 1}`, "false")},
		"an output that is unknown now": {approved: output(`"a"`, `"b"`, "false"), fresh: output(`"a"`, "null", "true"), why: "known only after apply"},
		"a leaf that no longer changes": {approved: output(`{"a": 1, "b": 1}`, `{"a": 2, "b": 1}`, "false"), fresh: output(`{"a": 1, "b": 2}`, `{"a": 2, "b": 2}`, "false")},
		"a leaf that changes now":       {approved: output(`{"a": 1, "b": 1}`, `{"b": 1}`, `{"a": true}`), fresh: output(`{"a": 1, "b": 1}`, `{"a": 2, "b": 2}`, "false"), why: "`output.o.b`"},
		"a leaf that is removed now":    {approved: output(`[1, 1]`, `[2, 1]`, "false"), fresh: output(`[1, 1]`, `[2]`, "false"), why: "`output.o.1` is not set"},
		"an output that is sensitive":   {approved: output(`"a"`, `"b"`, "false"), fresh: output(`"a"`, `"b"`, `false, "after_sensitive": true`), why: "sensitive now"},

		"an old approval of an update":         {released: true, approved: tags("1", "2"), fresh: tags("1", "2")},
		"an old approval of a replacement":     {released: true, approved: replace("delete,create"), fresh: replace("delete,create")},
		"an old approval of a destroy":         {released: true, approved: destroy(old), fresh: destroy(old), why: "earlier version"},
		"an old approval of a deposed object":  {released: true, approved: replace("create,delete"), fresh: deposed(`{"id": "i-0"}`), attempted: true, why: "i-0"},
		"an old approval of an unknown string": {released: true, approved: created("null", "true"), fresh: created(`"a"`, "false")},
		"an old approval of unknown parts":     {released: true, approved: created(`{"a": 1}`, `{"b": true}`), fresh: created(`{"a": 1}`, `{"b": true}`), why: "earlier version"},
		"an old approval of an output":         {released: true, approved: output("1", "2", "false"), fresh: output("1", "2", "false"), why: "earlier version"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			approved, fresh := planned(t, tt.approved+noise, tt.volatile...), planned(t, tt.fresh, tt.volatile...)
			approved.Attempted = tt.attempted
			if tt.released {
				approved.Evidence = nil
			}
			ok, why := PlanCoveredBy(approved, fresh, net)
			if ok != (tt.why == "") || !strings.Contains(why, tt.why) || strings.Contains(why, "volatile") != (name == "a timestamp") {
				t.Errorf("covered %v, %q; want %q", ok, why, tt.why)
			}
			same := planned(t, tt.approved+noise, tt.volatile...)
			if ok, why := PlanCoveredBy(approved, same, net); !ok {
				t.Errorf("the approved plan itself is not covered: %s", why)
			}
		})
	}
}

func TestAPendingPlanExplainsItsOwnEffects(t *testing.T) {
	t.Parallel()
	own, other := planned(t, output(`{"a": 1, "b": 1}`, `{"a": 2, "b": 1}`, "false")), planned(t, output(`{"a": 1, "b": 1}`, `{"a": 1, "b": 2}`, "false"))
	both := planned(t, output(`{"a": 1, "b": 1}`, `{"a": 2, "b": 2}`, "false"))
	for _, pending := range []bool{true, false} {
		history := History{OwnChangesApproved: true, Others: []Other{{Approved: other.Doc, Evidence: other.Evidence[net], Pending: pending}}}
		if p := ForPull(Merge{Side: own, History: map[string]History{net: history}}, both, nil); p.Counts() != pending || len(p.Behind) > 0 != pending {
			t.Errorf("pending %v: %+v", pending, p)
		}
	}
}
