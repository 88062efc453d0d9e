package terraform_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

const diskSchema = `{"provider_schemas": {"p": {"resource_schemas": {"disk": {"block": {"attributes": {
	"id": {"computed": true}, "used": {"computed": true}, "size": {"optional": true}, "zone": {"optional": true, "computed": true}
}}}}}}}`

func diskChange(address, action, before, after string) string {
	return fmt.Sprintf(`{"address": %q, "mode": "managed", "type": "disk", "provider_name": "p", "change": {"actions": [%s], "before": %s, "after": %s}}`,
		address, action, before, after)
}

// refreshOf returns the Refresh of a plan without changes.
func refreshOf(t *testing.T, before, after string) (r terraform.Refresh, readSchemas bool) {
	t.Helper()
	plan := decode(t, `{"resource_drift": [`+diskChange("disk.a[0]", `"update"`, before, after)+`]}`)
	r = terraform.RefreshOf(plan, func() digest.Value {
		readSchemas = true
		return decode(t, diskSchema)
	})
	return r, readSchemas
}

func TestOnlyADifferenceThatCanChangeAPlanIsDrift(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after  string
		drift, schemas bool
	}{
		"null against empty":                 {`{"tags": null, "rules": null, "on": null}`, `{"tags": {}, "rules": [], "on": false}`, false, false},
		"the format of JSON":                 {`{"policy": "{\"a\":1,\"b\":2}"}`, `{"policy": "{ \"b\": 2, \"a\": 1 }"}`, false, false},
		"set by the provider":                {`{"used": 1}`, `{"used": 2}`, false, true},
		"an argument":                        {`{"size": 1}`, `{"size": 2}`, true, true},
		"an argument with a zero":            {`{"size": 1}`, `{"size": 0}`, true, true},
		"optional and computed":              {`{"zone": "a"}`, `{"zone": "b"}`, true, true},
		"another object":                     {`{"id": "a"}`, `{"id": "b"}`, true, true},
		"the order of a list":                {`{"rules": ["a", "b"]}`, `{"rules": ["b", "a"]}`, true, true},
		"a value inside JSON":                {`{"policy": "{\"a\":false}"}`, `{"policy": "{\"a\":null}"}`, true, true},
		"a deleted object":                   {`{"size": 1}`, `null`, true, true},
		"deleted, with only computed values": {`{"used": 1, "size": 0}`, `null`, true, true},
	} {
		r, schemas := refreshOf(t, c.before, c.after)
		if drift := r.Drift != ""; drift != c.drift || schemas != c.schemas {
			t.Errorf("%s: drift %v, read the schemas %v", name, drift, schemas)
		}
	}
}

func TestDriftHasTheSameHashUntilItChanges(t *testing.T) {
	t.Parallel()
	first, _ := refreshOf(t, `{"size": 1, "used": 1}`, `{"size": 2, "used": 2}`)
	same, _ := refreshOf(t, `{"size": 1, "used": 1}`, `{"size": 2, "used": 3}`)
	other, _ := refreshOf(t, `{"size": 1, "used": 1}`, `{"size": 3, "used": 3}`)
	if first.Drift != same.Drift || first.Drift == other.Drift {
		t.Errorf("the hashes are %s, %s and %s", first.Drift, same.Drift, other.Drift)
	}
}

func TestAPlanThatUsesAStaleValueNeedsARefresh(t *testing.T) {
	t.Parallel()
	r, _ := refreshOf(t, `{"used": 1, "tags": null}`, `{"used": 2, "tags": {}}`)
	same := diskChange("disk.a[0]", `"no-op"`, `{}`, `{}`)
	moved := `{"previous_address": "disk.a[0]",` + diskChange("disk.b[0]", `"no-op"`, `{}`, `{}`)[1:]
	for name, c := range map[string]struct {
		change, reads string
		suffices      bool
	}{
		"no change":                {same, "", true},
		"another attribute":        {diskChange("disk.a[0]", `"update"`, `{"id": "a", "size": 1}`, `{"id": "a", "size": 2}`), "", true},
		"an object without an ID":  {diskChange("disk.a[0]", `"update"`, `{"size": 1}`, `{"size": 2}`), "", false},
		"another instance":         {diskChange("disk.a[1]", `"delete"`, `{}`, `null`), "", true},
		"reads another attribute":  {same, `{"resource": "disk.a[0]", "attribute": ["id"]}`, true},
		"overwrites it":            {diskChange("disk.a[0]", `"update"`, `{"id": "a", "tags": null}`, `{"id": "a", "tags": {"a": "b"}}`), "", false},
		"replaces the object":      {diskChange("disk.a[0]", `"delete", "create"`, `{}`, `{}`), "", false},
		"destroys the object":      {diskChange("disk.a[0]", `"delete"`, `{}`, `null`), "", false},
		"reads it":                 {same, `{"resource": "disk.a[0]", "attribute": ["used"]}`, false},
		"reads the whole resource": {same, `{"resource": "disk.a", "attribute": []}`, false},
		"reads it after a move":    {moved, `{"resource": "disk.b[0]", "attribute": ["used"]}`, false},
	} {
		plan := decode(t, `{"resource_changes": [`+c.change+`], "relevant_attributes": [`+c.reads+`]}`)
		if got := r.Suffices(plan); got != c.suffices {
			t.Errorf("%s: the refresh suffices: %v", name, got)
		}
	}
}

func TestAHarmlessDifferenceThatCausesAChangeNeedsARefresh(t *testing.T) {
	t.Parallel()
	plan := decode(t, `{"resource_drift": [`+diskChange("disk.a", `"update"`, `{"used": 1}`, `{"used": 2}`)+`],
		"resource_changes": [`+diskChange("disk.a", `"no-op"`, `{}`, `{}`)+`], "relevant_attributes": [{"resource": "disk.a", "attribute": ["used"]}]}`)
	if r := terraform.RefreshOf(plan, func() digest.Value { return decode(t, diskSchema) }); r.Clean() || r.Drift != "" {
		t.Errorf("an output of the value would change only with a refresh: %+v", r)
	}
}

func TestAPlanThatForgetsAnObjectHasNotReadIt(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]bool{`"forget"`: false, `"delete"`: true} {
		if got := terraform.RefreshesAll(decode(t, `{"resource_changes": [`+diskChange("disk.a", action, `{}`, `null`)+`]}`)); got != want {
			t.Errorf("%s: %v", action, got)
		}
	}
}
