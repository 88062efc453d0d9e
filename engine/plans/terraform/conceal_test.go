package terraform

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func concealOld(t *testing.T, text string) (plan, shown digest.Value) {
	t.Helper()
	plan, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return plan, Conceal(plan, Exposures{
		Attribute: func(digest.Value, string) Exposure { return OldExposed },
		Output:    func(string) Exposure { return OldExposed },
	})
}

func TestConcealShowsWhatAnOldValueSharesWithTheNewOne(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ before, after, want string }{
		{`"hunter2"`, `"none"`, `"(hidden)"`},
		{`{"a": 1, "b": "hunter2", "c": null}`, `{"a": 1, "b": 2, "c": 3}`, `{"a":1,"b":"(hidden)","c":null}`},
		{`{"a": 1, "hunter2": 1}`, `{"a": 1}`, `"(hidden)"`},
		{`["hunter2", "a", "b"]`, `["a", "b"]`, `["(hidden)","a","b"]`},
		{`"hunter2"`, `"(hidden)"`, "sensitive"},
	} {
		_, shown := concealOld(t, `{"resource_changes": [{"address": "a.b", "change": {"actions": ["delete", "create"], "replace_paths": [["v", "hunter2"]],
			"before": {"v": `+c.before+`}, "after": {"v": `+c.after+`}}}],
			"output_changes": {"o": {"actions": ["update"], "before": `+c.before+`, "after": `+c.after+`}}}`)
		part, err := Part("net", shown, Options{})
		if err != nil {
			t.Fatal(err)
		}
		a := part.Entries[0].Attributes[0]
		got := a.Before.String()
		if a.Sensitive {
			got = "sensitive"
		}
		if got != c.want || !a.ForcesReplacement {
			t.Errorf("%s is shown as %+v, want %s", c.before, a, c.want)
		}
		details, err := json.Marshal(DetailsOf(shown, nil))
		if all := string(details) + strings.Join(Moves(shown), " "); err != nil || strings.Contains(all, "hunter2") {
			t.Errorf("%s is in %s, %v", c.before, all, err)
		}
	}
}

func TestAHiddenOldValueStillUndoesDrift(t *testing.T) {
	t.Parallel()
	plan, shown := concealOld(t, `{
		"resource_drift": [{"address": "a.b", "change": {"actions": ["update"], "before": {"n": 1}, "after": {"n": 7}}}],
		"resource_changes": [{"address": "a.b", "change": {"actions": ["update"], "before": {"n": 7}, "after": {"n": 2}}}]}`)
	details := DetailsOf(shown, nil)
	details.AddDrift(plan)
	if got := details.Resources["a.b"].Undone; !slices.Equal(got, []string{"n"}) {
		t.Errorf("it undoes %q", got)
	}
}
