package gate

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestTheApproversShownWhileAnEarlierListHolds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ now, earlier, shown string }{
		{"alice bob", "alice", "alice"},
		{"alice bob", "@acme/ops", "alice bob"},
		{"@acme/ops bob", "alice", "@acme/ops"},
	} {
		a := Approvers{Env: project.Env{Approvers: strings.Fields(c.now), AlsoApprovers: [][]string{strings.Fields(c.earlier)}}}
		if got := strings.Join(a.Common(), " "); got != c.shown {
			t.Errorf("%+v: it shows %s", c, got)
		}
		if names := strings.Join(a.Check("bob").Names, " "); names != c.earlier {
			t.Errorf("%+v: the refusal of bob names %s", c, names)
		}
	}
}

func TestTooFewApproversOnBothLists(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		now, earlier string
		quorum       int
		deadlock     bool
	}{
		{"bob", "alice", 1, true},
		{"bob carol", "alice bob", 1, false},
		{"bob carol", "alice bob", 2, true},
		{"@acme/ops", "alice bob", 2, false},
	} {
		a := Approvers{Env: project.Env{Approvers: strings.Fields(c.now), AlsoApprovers: [][]string{strings.Fields(c.earlier)}, MinApprovals: c.quorum}}
		refusal := a.Check("dave")
		if got := [3]bool{strings.Contains(refusal.Message, "Revert"), len(refusal.Names) == 0, len(a.Common()) == 0}; got != [3]bool{c.deadlock, c.deadlock, c.deadlock} {
			t.Errorf("%+v: it shows %q, and refuses with %+v", c, a.Common(), refusal)
		}
	}
}
