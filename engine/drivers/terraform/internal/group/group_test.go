package group

import (
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

func TestAGroupHasItsLowestParallelism(t *testing.T) {
	t.Parallel()
	grp := group{}
	for _, limit := range []int{0, 7, 3, 0} {
		grp.members = append(grp.members, &member{GroupMember: engine.GroupMember{Target: engine.Target{Root: project.Root{Parallelism: limit}}}})
	}
	if got := grp.parallelism(); got != 3 {
		t.Errorf("the group has %d", got)
	}
}
