package cover

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

const schemaOfA = `{"provider_schemas": {"": {"resource_schemas": {"a": {"block": {
	"attributes": {
		"id": {"computed": true}, "arn": {"computed": true}, "resource_id": {"computed": true}, "uid": {"computed": true},
		"self_link": {"computed": true}, "creation_time": {"computed": true}, "createdAt": {"computed": true},
		"size": {"computed": true}, "status": {"computed": true},
		"n": {"required": true}, "class": {"optional": true, "computed": true},
		"spec": {"optional": true, "nested_type": {"nesting_mode": "map", "attributes": {"used": {"computed": true}, "limit": {"optional": true}}}}
	},
	"block_types": {
		"metadata": {"nesting_mode": "list", "block": {"attributes": {"generation": {"computed": true}, "uid": {"computed": true}, "name": {"optional": true}}}},
		"disk": {"nesting_mode": "set", "block": {"attributes": {"used": {"computed": true}, "name": {"optional": true}}}}
	}}}}}}}`

// withSchema plans an action on an object with some old values, all of which are unknown afterwards.
func withSchema(t *testing.T, actions, old string) Side {
	t.Helper()
	before := decoded(t, "{"+old+"}")
	unknown := map[string]digest.Value{}
	for _, key := range before.Keys() {
		unknown[key] = digest.BoolOf(true)
	}
	text := resource(actions, before.String(), `{"n": 2}`, digest.ObjectOf(unknown).String())
	if actions == "delete" {
		text = resource(actions, before.String(), "null", "{}")
	}
	s := planned(t, text)
	s.Evidence[net].AddComputed(decoded(t, "{"+text+"}"), decoded(t, schemaOfA), nil)
	data, err := json.Marshal(s.Evidence)
	s.Evidence = nil
	if err == nil {
		err = json.Unmarshal(data, &s.Evidence)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func decoded(t *testing.T, text string) digest.Value {
	t.Helper()
	v, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// asReleased drops what earlier releases did not store.
func asReleased(s Side) Side {
	return s.withResources(func(_ string, r *terraform.ResourceEvidence) {
		*r = terraform.ResourceEvidence{Address: r.Address, Object: r.Object, Values: r.Values}
	})
}

func TestComputedOldValues(t *testing.T) {
	t.Parallel()
	const (
		replace = "delete,create"
		db      = `"id": "db", `
	)
	// In old, ? is 1 in the approved plan and 2 in the fresh one. why is "" if that is covered.
	for name, tt := range map[string]struct{ actions, old, why string }{
		"a size":                        {replace, db + `"size": ?`, ""},
		"a size, creating first":        {"create,delete", db + `"size": ?`, ""},
		"inside a computed value":       {replace, db + `"status": [{"ready": ?, "node_id": "a"}]`, ""},
		"in a block":                    {replace, db + `"metadata": [{"generation": ?, "uid": "u", "name": "x"}]`, ""},
		"in a nested attribute":         {replace, db + `"spec": {"k": {"used": ?, "limit": 5}}`, ""},
		"without an ID":                 {replace, `"size": ?, "class": "small"`, ""},
		"another ID":                    {replace, `"id": "db?", "size": ?`, "the object is"},
		"restored under its name":       {replace, db + `"size": ?, "resource_id": "db-?"`, "`resource_id` has changed"},
		"another ARN":                   {replace, db + `"arn": "?"`, "`arn` has changed"},
		"another UID":                   {replace, db + `"uid": "?"`, "`uid` has changed"},
		"another self link":             {replace, db + `"self_link": "?"`, "`self_link` has changed"},
		"another creation time":         {replace, db + `"creation_time": "?"`, "`creation_time` has changed"},
		"the same in camel case":        {replace, db + `"createdAt": "?"`, "`createdAt` has changed"},
		"another UID in a block":        {replace, db + `"metadata": [{"generation": 1, "uid": "?"}]`, "`metadata` has changed"},
		"an ID in a computed value":     {replace, db + `"status": [{"node_id": "?"}]`, "`status` has changed"},
		"restored, without an ID":       {replace, `"size": ?, "creation_time": "?"`, "the object is"},
		"an argument changed by hand":   {replace, db + `"size": ?, "class": "?"`, "`class` has changed"},
		"an argument in a block":        {replace, db + `"metadata": [{"generation": ?, "name": "?"}]`, "`metadata` has changed"},
		"an argument in an attribute":   {replace, db + `"spec": {"k": {"limit": ?}}`, "`spec` has changed"},
		"a value that no schema has":    {replace, db + `"other": ?`, "`other` has changed"},
		"an update of an unknown block": {"update", db + `"size": ?`, "`size` has changed"},
		"a destroy without an ID":       {"delete", `"size": ?`, "the object is"},
		"a destroy of a deposed other":  {"delete deposed k", `"size": ?`, "the object is"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			approved := withSchema(t, tt.actions, strings.ReplaceAll(tt.old, "?", "1"))
			fresh := withSchema(t, tt.actions, strings.ReplaceAll(tt.old, "?", "2"))
			if ok, reason := PlanCoveredBy(approved, fresh, net); ok != (tt.why == "") || !strings.Contains(reason, tt.why) {
				t.Errorf("covered %v: %q, want %q", ok, reason, tt.why)
			}
			if got := Refreshed(approved, fresh); got != (tt.why == "") {
				t.Errorf("refreshed: %v", got)
			}
		})
	}
}

func TestAnUpdateIgnoresOnlyWhatItLeavesToTheProvider(t *testing.T) {
	t.Parallel()
	// In old, ? is 1 in the approved plan and 2 in the fresh one. The block sets n and subnet.
	for name, tt := range map[string]struct{ old, unknown, marks, why string }{
		"a version":         {old: `"version": ?`, unknown: "version"},
		"an argument":       {old: `"subnet": ?`, unknown: "subnet", why: "`subnet` has changed"},
		"a dynamic block":   {old: `"rule": [?]`, unknown: "rule", why: "`rule` has changed"},
		"another object":    {old: `"resource_id": ?`, unknown: "resource_id", why: "`resource_id` has changed"},
		"a sensitive value": {old: `"version": ?`, unknown: "version", marks: `"n": true`, why: "`version` has changed"},
	} {
		side := func(digit string) Side {
			before := `{"id": "db", "n": 0, ` + strings.ReplaceAll(tt.old, "?", digit) + "}"
			text := resource("update", before, `{"id": "db", "n": 7}`, `{"`+tt.unknown+`": true}, "after_sensitive": {`+tt.marks+"}") +
				`, "configuration": {"root_module": {"resources": [{"address": "a.x", "expressions": {"n": {}, "subnet": {}}}]}}`
			s := planned(t, text)
			released := s.Hash()
			s.Evidence[net].AddComputed(decoded(t, "{"+text+"}"), digest.Value{}, nil)
			if s.Hash() != released {
				t.Errorf("%s: the hash of earlier approvals no longer matches", name)
			}
			return s
		}
		if ok, reason := PlanCoveredBy(asReleased(side("1")), side("2"), net); ok != (tt.why == "") || !strings.Contains(reason, tt.why) {
			t.Errorf("%s: covered %v: %q", name, ok, reason)
		}
	}
}

func TestAComputedValueMayReorderASet(t *testing.T) {
	t.Parallel()
	approved := withSchema(t, "delete,create", `"id": "db", "disk": [{"used": 1, "name": "a"}, {"used": 2, "name": "b"}]`)
	fresh := withSchema(t, "delete,create", `"id": "db", "disk": [{"used": 2, "name": "b"}, {"used": 3, "name": "a"}]`)
	if ok, reason := PlanCoveredBy(approved, fresh, net); !ok {
		t.Error(reason)
	}
}

func TestReleasedApprovalsOfAReplacementCount(t *testing.T) {
	t.Parallel()
	for _, old := range []string{`"id": "db", "size": 1`, `"size": 1`} {
		fresh := withSchema(t, "delete,create", old)
		released := asReleased(fresh)
		if !fresh.Has(released.Hash()) || fresh.Fingerprint(net) != released.Fingerprint(net) {
			t.Errorf("%s: the released hash or fingerprint is not the plan's", old)
		}
	}
	released := asReleased(withSchema(t, "delete,create", `"id": "db", "size": 1`))
	if !Refreshed(released, withSchema(t, "delete,create", `"id": "db", "size": 2`)) {
		t.Error("a released approval does not survive a new size")
	}
}

func TestARefreshedPlanHasTheSameCodeAndChanges(t *testing.T) {
	t.Parallel()
	approved := withSchema(t, "delete,create", `"id": "db", "size": 1`)
	fresh := withSchema(t, "delete,create", `"id": "db", "size": 2`)
	p := approved.plan(net).Part
	more := side(t, part(net, p.Member.PlanDigest, append(p.Entries, entry("a.y", "delete"))...))
	more.Doc.Members[0].Scope = ""
	more.Evidence = approved.Evidence
	if ok, reason := PlanCoveredBy(more, fresh, net); !ok {
		t.Fatal(reason)
	}
	for name, other := range map[string]Side{
		"more changes":         more,
		"other code":           approved.WithSources(map[string]string{net: "other"}),
		"other changed inputs": approved.WithChangedInputs(map[string][]string{net: {"main.tf"}}),
		"no stored plan":       {},
	} {
		if Refreshed(other, fresh) {
			t.Errorf("%s: it counts as the same plan", name)
		}
	}
}
