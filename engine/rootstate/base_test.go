package rootstate

import (
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestFirstApplyUsesTheStoredBase(t *testing.T) {
	t.Parallel()
	line, green := []string{"g3", "g2", "m", "g1", "old", "root"}, map[string]bool{"g1": true, "g2": true, "g3": true}
	for name, tt := range map[string]struct{ commit, given, attempt, applied, first, want string }{
		"nothing known: the green commit before":              {commit: "g2", want: "g1"},
		"nothing known and none before: the parent":           {commit: "g1", want: "old"},
		"the first commit has none":                           {commit: "root"},
		"what was applied goes before everything":             {commit: "g3", applied: "g2", first: "old", given: "root", want: "g2"},
		"a commit that waited stays part of the change":       {commit: "g2", first: "old", want: "old"},
		"so it does when the caller names a later base":       {commit: "g2", first: "old", given: "m", want: "old"},
		"a caller may look further back":                      {commit: "g2", first: "old", given: "root", want: "root"},
		"a tried commit's base counts":                        {commit: "g3", attempt: "old", want: "old"},
		"a base that is not below the commit counts for none": {commit: "g1", first: "g2", want: "old"},
		"nor does one that left the branch":                   {commit: "g2", first: "gone", want: "g1"},
		"a given base off the branch is taken as given":       {commit: "g2", given: "elsewhere", want: "elsewhere"},
	} {
		env := Env{Attempt: &record.Attempt{Base: tt.attempt}, First: &record.FirstRoots{Base: record.Base{Commit: tt.first}}}
		if tt.applied != "" {
			env.Applied = &record.Apply{Commit: tt.applied}
		}
		if got := env.BaseOf(tt.commit, tt.given, line, green); got != tt.want {
			t.Errorf("%s: measured from %q, want %q", name, got, tt.want)
		}
	}
}

func TestTheFirstBaseOnlyMovesBack(t *testing.T) {
	t.Parallel()
	env := Env{First: &record.FirstRoots{Base: record.Base{Commit: "c2"}, Ahead: map[string]string{"app": "c4"}}}
	for _, tt := range []struct{ base, want string }{{"c3", "c2"}, {"c1", "c1"}} {
		env.SetBase(tt.base, []string{"c4", "c3", "c2", "c1"})
		if env.Base() != tt.want || env.Root("app").Deployed != "c4" {
			t.Errorf("after %s: %+v, want the base %s and app at c4", tt.base, env.First, tt.want)
		}
	}
}
