package planning

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func TestAGroupRunsTheCodeOfAllItsMembers(t *testing.T) {
	t.Parallel()
	set := &PlanSet{Document: &changeset.Document{}, Members: map[string]*PlannedMember{}, Groups: []*GroupPlan{{}, {}}}
	set.Groups[0].Members, set.Groups[1].Members = []string{"changed", "grouped"}, []string{"idle", "also idle"}
	for _, name := range []string{"changed", "grouped", "idle", "also idle", "alone"} {
		set.Document.Members = append(set.Document.Members, changeset.Member{Member: name, Status: changeset.Planned, PlanDigest: &digest.Digest{}})
		set.Members[name] = &PlannedMember{Planned: engine.Planned{NoChanges: name != "changed"}}
	}
	if diff := cmp.Diff(map[string]bool{"idle": true, "also idle": true, "alone": true}, set.NotRun()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
