package rootstate

import (
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

func TestRequireFileOwners(t *testing.T) {
	t.Parallel()
	d, err := digest.Of("plan", digest.StringOf("db"))
	if err != nil {
		t.Fatal(err)
	}
	side := cover.Side{Doc: &changeset.Document{Members: []changeset.Member{{Member: "db", Status: changeset.Planned, PlanDigest: &d}}}}
	needsOf := func(_ string, files []string) (needs []gate.Need) {
		for _, file := range files {
			needs = append(needs, gate.Need{Owners: []string{"@owner of " + file}, Count: 1})
		}
		return needs
	}
	changing := func(file string) cover.Side { return side.WithChangedInputs(map[string][]string{"db": {file}}) }
	for name, c := range map[string]struct {
		other cover.Merge
		held  bool
	}{
		"approved by an earlier release": {cover.Merge{Commit: "change", Side: side}, false},
		"without the owner":              {cover.Merge{Commit: "change", Side: side, Lacks: map[string]string{"db": "owner"}}, true},
		"revoked":                        {cover.Merge{Commit: "change", Side: side, Revoked: true}, true},
		"approved at its gate":           {cover.Merge{Commit: "change", Side: side, AtGate: true}, false},
		"approved at an earlier gate":    {cover.Merge{Commit: "before", Side: side, AtGate: true}, true},
		"the owner approved on top":      {cover.Merge{Commit: "after", Side: changing("vars"), OnTopOf: []string{"change"}}, false},
		"the owner approved beside it":   {cover.Merge{Commit: "after", Side: changing("vars")}, true},
		"another owner approved on top":  {cover.Merge{Commit: "after", Side: changing("module"), OnTopOf: []string{"change"}}, true},
	} {
		plans := []cover.Merge{{Commit: "last", Side: side, OnTopOf: []string{"after", "change"}}, c.other}
		change := FileChange{Merge: record.Merge{Commit: "change"}, Root: "db", Needs: needsOf("db", []string{"vars"})}
		Range{Commits: []string{"last", "after", "change", "before"}}.RequireFileOwners(plans, change, needsOf)
		if lacks := plans[0].Lacks["db"]; (lacks != "") != c.held {
			t.Errorf("%s: the last merge lacks %q", name, lacks)
		}
	}

	for file, held := range map[string]bool{"vars": false, "module": true} {
		plans, r := []cover.Merge{{Commit: "last", Side: changing(file)}}, Range{Commits: []string{"last"}}
		for _, m := range r.NotRun("db", record.Idle{Merges: []record.IdleMerge{{Commit: "reviewed"}, {Commit: "empty", PR: 1, Unreviewed: true}}}) {
			r.RequireFileOwners(plans, FileChange{Merge: m, Root: "db", Needs: needsOf("db", []string{map[string]string{"empty": "vars"}[m.Commit]})}, needsOf)
		}
		if lacks := plans[0].Lacks["db"]; (lacks != "") != held {
			t.Errorf("after an empty plan, a merge that asked the owner of %s lacks %q", file, lacks)
		}
	}

	plans := []cover.Merge{{Commit: "last"}, {Commit: "change", Side: side}}
	merges := []record.Merge{{Commit: "last", Renamed: map[string]string{"db": "data"}}, {Commit: "change"}}
	change := FileChange{Merge: merges[1], Root: "data", Needs: needsOf("data", []string{"vars"})}
	Range{Commits: []string{"last", "change"}, Merges: merges}.RequireFileOwners(plans, change, needsOf)
	if len(plans[0].Lacks) > 0 {
		t.Errorf("a rename ends the owner's approval: %v", plans[0].Lacks)
	}
}
