package changelog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/record"
)

func TestLines(t *testing.T) {
	t.Parallel()
	merge := func(commit, base string, pull int, author, approver string, roots ...string) record.Merge {
		m := record.Merge{Commit: commit, Base: base, Timestamp: commit, Authors: []string{author}, Changed: roots}
		if pull != 0 {
			m.PR = &pull
			m.Approval.ApprovedBy = []string{approver}
		}
		return m
	}
	merges := []record.Merge{merge("1", "0", 0, "eve", "", "net"), merge("2", "1", 2, "ann", "bob", "net"), merge("3", "2", 3, "bob", "cat", "net", "db")}
	change := func(address string, outcome record.Outcome, pulls ...int) record.ResourceChange {
		return record.ResourceChange{Address: address, Action: "create", Pulls: pulls, Approvers: []string{"bob", "cat"}, Result: record.Result{Outcome: outcome}}
	}
	root := func(name string, outcome record.Outcome, changes ...record.ResourceChange) record.RootChanges {
		return record.RootChanges{Root: name, Op: "op-" + name, Outcome: outcome, Resources: changes}
	}
	run := func(at, cause string, roots ...record.RootChanges) record.Changes {
		return record.Changes{Commit: "3", Timestamp: at, Cause: cause, Roots: roots}
	}
	const applied, failed = record.OutcomeApplied, record.OutcomeFailed
	complete := []record.Apply{{Commit: "3", Timestamp: "8"}}
	for name, tt := range map[string]struct {
		runs    []record.Changes
		applies []record.Apply
		want    []string
	}{
		"a line for each pull request, with its own approvers": {
			[]record.Changes{run("5", "", root("net", applied, change("a", "", 2, 3), change("b", "", 2, 3)), root("db", applied, change("c", "", 2, 3)))}, complete,
			[]string{"#3 [bob] [cat] applied net/a net/b db/c", "#2 [ann] [bob] applied net/a net/b db/c"},
		},
		"a later pull request's approval has covered it": {
			[]record.Changes{run("5", "", record.RootChanges{Root: "net", Op: "pr-3", Outcome: applied, Resources: []record.ResourceChange{change("a", "", 2)}})}, complete,
			[]string{"#2 [ann] [bob] applied net/a"},
		},
		"a direct push": {
			[]record.Changes{run("5", "", root("net", applied, change("a", "")))}, complete,
			[]string{"push 1 [eve] [bob cat] applied net/a"},
		},
		"a push that applied earlier, or changed another root": {
			[]record.Changes{run("5", "", root("net", applied, change("a", "")))}, append([]record.Apply{{Commit: "1", Timestamp: "4"}}, complete...),
			[]string{"[] [bob cat] applied net/a"},
		},
		"a failure before the first change": {
			[]record.Changes{run("5", "", root("net", failed, change("a", record.OutcomeNotStarted, 2)))}, nil, nil,
		},
		"a failure and its retry": {
			[]record.Changes{run("5", "", root("net", failed, change("a", applied, 2), change("b", failed, 2))), run("7", "", root("net", applied, change("b", "", 2)))}, complete,
			[]string{"#2 [ann] [bob cat] applied net/b", "#2 [ann] [bob cat] failed partial net/a net/b"},
		},
		"other roots are left": {
			[]record.Changes{run("5", "", root("db", applied, change("c", "", 3)))}, []record.Apply{{Commit: "3", Timestamp: "6", Behind: []string{"net"}}},
			[]string{"#3 [bob] [bob cat] applied partial db/c"},
		},
		"an interrupted run": {
			[]record.Changes{run("5", "", root("db", record.OutcomeUnknown, change("c", "", 3)))}, nil,
			[]string{"#3 [bob] [bob cat] unknown partial db/c"},
		},
		"only outputs": {
			[]record.Changes{run("5", "", root("db", applied))}, complete,
			[]string{"#3 [bob] [cat] applied db/"},
		},
		"a drift correction has no author": {
			[]record.Changes{run("9", record.ForDrift, root("net", applied, change("a", "")))}, complete,
			[]string{"[] [bob cat] applied net/a"},
		},
		"a repair is by who asked for it": {
			[]record.Changes{run("9", record.ForReplacement, root("repaired", applied, change("a", "", 2)))}, complete,
			[]string{"#2 [dan] [bob cat] applied repaired/a"},
		},
	} {
		var got []string
		for _, l := range Lines(Env{Runs: tt.runs, Merges: merges, Applies: tt.applies, Requesters: map[string]string{"op-repaired": "dan"}}) {
			got = append(got, describe(l))
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func describe(l Line) string {
	var words []string
	if l.Pull != 0 {
		words = append(words, fmt.Sprint("#", l.Pull))
	}
	if l.Push != "" {
		words = append(words, "push", l.Push)
	}
	words = append(words, fmt.Sprint(l.Authors, l.Approvers()), string(l.Outcome()))
	if l.Partial {
		words = append(words, "partial")
	}
	for _, row := range l.Rows {
		words = append(words, row.Root+"/"+row.Address)
	}
	return strings.Join(words, " ")
}
