package lineage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

func TestLandings(t *testing.T) {
	t.Parallel()
	line := []Commit{
		{ID: "e", Parent: "d"},
		{ID: "d", Parent: "c", Merge: &record.Merge{Base: "b"}, Apply: &record.Apply{Commit: "d", Base: "a"}},
		{ID: "c", Parent: "b"},
		{ID: "b", Parent: "a"},
		{ID: "a", Parent: "root"},
	}
	var got []string
	for _, l := range Landings(line) {
		got = append(got, fmt.Sprint(l.From, "..", l.To, " ", l.Applied != nil))
	}
	if want := []string{"d..e false", "b..d true", "a..b true", "root..a false"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRevocation(t *testing.T) {
	t.Parallel()
	m := record.Merge{Env: "prod", Gate: "g", Timestamp: "5"}
	revoke := func(env, at string) gate.Record {
		return gate.Record{Gate: "g", Environment: env, RevokedBy: "carol", Timestamp: at}
	}
	approve := func(at string) gate.Record {
		return gate.Record{Gate: "g", Environment: "prod", ResolvedBy: "bob", Timestamp: at}
	}
	for name, tt := range map[string]struct {
		lines []gate.Record
		want  bool
	}{
		"after the merge":                 {[]gate.Record{approve("1"), revoke("prod", "6")}, true},
		"in another environment":          {[]gate.Record{approve("1"), revoke("dev", "6")}, false},
		"approved again before the merge": {[]gate.Record{revoke("prod", "2"), approve("3")}, false},
		"approved again after the merge":  {[]gate.Record{revoke("prod", "2"), approve("6")}, true},
	} {
		if _, got := Revocation(m, tt.lines); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestARenamedRootKeepsItsHistory(t *testing.T) {
	t.Parallel()
	names := NamesOf([]record.Merge{
		{Commit: "c4", Timestamp: "4", Renamed: map[string]string{"web": "site"}},
		{Commit: "c1", Timestamp: "1"},
		{Commit: "c2", Timestamp: "2", Renamed: map[string]string{"app": "web"}},
	})
	for want, run := range map[string]record.Changes{
		"app":  {Commit: "c1", Timestamp: "3"}, // a slow run of an older commit
		"web":  {Commit: "c2", Timestamp: "3"},
		"site": {Commit: "c5", Timestamp: "5"},
	} {
		if got := names.In(run, "site"); got != want {
			t.Errorf("at %s: got %s, want %s", run.Commit, got, want)
		}
	}
}
