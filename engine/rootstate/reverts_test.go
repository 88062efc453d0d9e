package rootstate_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

func TestARevertCancelsOnlyWhatHasNotRun(t *testing.T) {
	t.Parallel()
	started := func(commit string) record.Holds {
		return record.Holds{Stopped: map[string]record.Stop{"app": {Started: commit}}}
	}
	for name, tt := range map[string]struct {
		past       rootstate.Range
		root, want string
	}{
		"neither has run":               {root: "app", want: "later"},
		"a root that it did not revert": {root: "db", want: "merge"},
		"the merge has applied":         {rootstate.Range{Ahead: map[string]string{"app": "merge"}}, "app", "later revert"},
		"the merge is half applied":     {rootstate.Range{Holds: started("merge")}, "app", "later revert merge"},
		"an apply of both has failed":   {rootstate.Range{Holds: started("later")}, "app", "later"},
		"its upstream keeps the merge":  {rootstate.Range{Upstream: map[string][]string{"app": {"db"}}}, "app", "later merge"},
		"nothing else explains a plan":  {root: "dns", want: "revert merge"},
	} {
		r := tt.past
		r.Commits = []string{"later", "revert", "merge"}
		r.Merges = []record.Merge{
			{Commit: "later", Changed: []string{"app"}},
			{Commit: "revert", Changed: []string{"app", "dns"}, Reverts: map[string]string{"app": "merge", "dns": "merge"}},
			{Commit: "merge", Changed: []string{"app", "db", "dns"}},
		}
		if got := strings.Join(r.Effective(tt.root), " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestARevertCancelsAnOutputForItsReaders(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		changed, reverted, ahead string
		want                     bool
	}{
		"its upstream is reverted":         {changed: "net", reverted: "net", want: true},
		"its upstream has applied":         {changed: "net", reverted: "net", ahead: "merge"},
		"only its own edit is reverted":    {changed: "net app", reverted: "app"},
		"only its upstream's edit is":      {changed: "net app", reverted: "net"},
		"both are":                         {changed: "net app", reverted: "net app", want: true},
		"an unrelated root keeps its edit": {changed: "net db", reverted: "net", want: true},
	} {
		revert := record.Merge{Commit: "revert", Changed: strings.Fields(tt.reverted), Reverts: map[string]string{}}
		for _, root := range revert.Changed {
			revert.Reverts[root] = "merge"
		}
		r := rootstate.Range{
			Commits: []string{"revert", "merge"}, Upstream: map[string][]string{"app": {"net"}}, Ahead: map[string]string{"net": tt.ahead},
			Merges: []record.Merge{revert, {Commit: "merge", Changed: strings.Fields(tt.changed), Feeds: []string{"app"}}},
		}
		if got := r.Cancels("merge", "app"); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
