package terraform

import (
	"fmt"
	"testing"
)

func TestWhichChangesUndoDrift(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, stored, found, planned, unknown string
		want                                  bool
	}{
		{"restored", `14`, `365`, `14`, `false`, true},
		{"overwritten", `14`, `365`, `30`, `false`, true},
		{"switched on again", `true`, `false`, `true`, `false`, true},
		{"a rule added by hand", `[{"p":1}]`, `[{"p":22},{"p":1}]`, `[{"p":1}]`, `false`, true},
		{"a tag removed by hand", `{"a":"x"}`, `{}`, `{"a":"x"}`, `{"b":true}`, true},
		{"inside JSON", `"[\"a\"]"`, `"[\"a\",\"b\"]"`, `"[\"a\"]"`, `false`, true},
		{"adopted", `14`, `365`, `365`, `false`, false},
		{"another tag changes", `{"a":"x"}`, `{"a":"y"}`, `{"a":"y","b":"z"}`, `false`, false},
		{"null becomes empty", `null`, `{}`, `{"a":"x"}`, `false`, false},
		{"null becomes false", `null`, `false`, `true`, `false`, false},
		{"JSON is formatted", `"{\"a\": [1]}"`, `"{\"a\":1}"`, `"{\"a\":2}"`, `false`, false},
		{"computed", `"a"`, `"b"`, `null`, `true`, false},
		{"computed in a block", `[{"v":1}]`, `[{"v":2}]`, `[{}]`, `[{"v":true}]`, false},
	} {
		plan := planFrom(t, fmt.Sprintf(`{
			"resource_drift": [{"address":"a.b","change":{"actions":["update"],"before":{"x":%s},"after":{"x":%s}}}],
			"resource_changes": [{"address":"a.b","change":{"actions":["update"],"before":{"x":%s},"after":{"x":%s},"after_unknown":{"x":%s}}}]}`,
			c.stored, c.found, c.found, c.planned, c.unknown))
		if got := DetailsOf(plan, nil).Resources["a.b"].UndoesDrift(); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestAnEditOfDefaultTagsUndoesNothing(t *testing.T) {
	t.Parallel()
	// The stored default is team=core, and the new one team=edge.
	for found, want := range map[string]bool{
		`{"tags": {"team": "core"}, "tags_all": {"team": "core"}}`:                             false,
		`{"tags": {"team": "core", "by": "hand"}, "tags_all": {"team": "core", "by": "hand"}}`: true,
	} {
		plan := planFrom(t, fmt.Sprintf(`{
			"resource_drift": [{"address":"a.b","change":{"actions":["update"],"before":{"tags":{},"tags_all":{"team":"core"}},"after":%[1]s}}],
			"resource_changes": [{"address":"a.b","change":{"actions":["update"],"before":%[1]s,"after":{"tags":{},"tags_all":{"team":"edge"}}}}]}`, found))
		if got := DetailsOf(plan, nil).Resources["a.b"].UndoesDrift(); got != want {
			t.Errorf("%s: got %t", found, got)
		}
	}
}
