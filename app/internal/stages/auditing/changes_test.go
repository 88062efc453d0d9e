package auditing

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
)

func TestSelectChanges(t *testing.T) {
	t.Parallel()
	// A run is its commit, root, outcome and addresses. "new<old" is a move, and "a=failed" has its own outcome.
	for _, tt := range []struct{ address, runs, want string }{
		{"a.b", `1 net applied a.b a.b[0] a.bc module.a.b`, "a.b[0] applied, a.b applied"},
		{"module.m", `1 net applied module.m.a.b module.mm.a.b`, "module.m.a.b applied"},
		{"new", "1 net applied old, 1 app applied old, 2 net applied new<old, 3 net applied old", "new applied, old applied"},
		{"old", "1 net applied old, 2 net applied new<old", "new applied, old applied"},
		{"", "1 net failed a b, 1 net applied b", "b applied, b unknown, a applied"},
		{"a", "1 net unknown a b, 1 net applied b", "a applied"},
		{"a", "1 net failed a b, 1 app applied b", "a unknown"},
		{"a", "1 net failed a b, 2 net applied b", "a unknown"}, // the next commit may have reverted it
		{"", "1 net failed a=applied b=failed c=not-started", "b failed, a applied"},
		{"", "1 net unknown a=applied b=unknown", "b unknown, a applied"},
		{"a", "1 net failed a=failed b=failed, 1 net applied b", "a applied"},
	} {
		var runs []record.Changes
		for i, text := range strings.Split(tt.runs, ", ") {
			words := strings.Fields(text)
			root := record.RootChanges{Root: words[1], Outcome: record.Outcome(words[2])}
			for _, word := range words[3:] {
				word, outcome, _ := strings.Cut(word, "=")
				address, from, _ := strings.Cut(word, "<")
				root.Resources = append(root.Resources, record.ResourceChange{Address: address, From: from, Result: record.Result{Outcome: record.Outcome(outcome)}})
			}
			runs = append(runs, record.Changes{Commit: words[0], Timestamp: strconv.Itoa(i), Roots: []record.RootChanges{root}})
		}
		var got []string
		for _, c := range (Filter{Address: tt.address}).selectFrom("", lineage.Names{}, runs) {
			got = append(got, c.Address+" "+string(c.Outcome))
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%q in %s: got %q, want %s", tt.address, tt.runs, got, tt.want)
		}
	}
}
