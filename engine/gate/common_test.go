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
		{"bob", "alice", "bob"},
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
