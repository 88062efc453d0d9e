package story

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/lineage/lineagetest"
	"github.com/chant-bot/chant/engine/record"
)

func TestANoticeBelongsToTheNewestEditOfItsMember(t *testing.T) {
	t.Parallel()
	merges := lineagetest.History("app: app.x=1", "net: app.x=1 net.dns=1", "app: app.x=2 net.dns=1").Merges
	for name, tt := range map[string]struct{ commit, member, want string }{
		"at its own commit":         {"c1", "app", "c1"},
		"at another member's merge": {"c2", "app", "c1"},
		"after a later edit":        {"c3", "app", "c3"},
		"of another member":         {"c3", "net", "c2"},
		"of no member":              {"c2", "", "c2"},
	} {
		var got []string
		for i, m := range merges {
			if m.Commit > tt.commit {
				continue
			}
			run := record.Changes{Commit: tt.commit, Notices: map[string][]string{tt.member: {"left behind"}}}
			r := Past{Merge: m, Later: merges[:i], Runs: []record.Changes{run}}.Result("c3").Report
			if slices.Contains(r.StateChanges, "left behind") && slices.Contains(r.Warnings, "left behind") {
				got = append(got, m.Commit)
			}
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: shown for %q, want %s", name, got, tt.want)
		}
	}
}
