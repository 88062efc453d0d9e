//go:build e2e || soak

package stages_test

import (
	"context"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
)

type onePlan recording.StoredPlan

func (p onePlan) PullPlan(context.Context, engine.Repo, int, string, string, string) (recording.StoredPlan, bool, error) {
	return recording.StoredPlan(p), true, nil
}

// Gitea moves the branch before it reports the pull request as merged.
func TestAPlanMadeDuringTheMergeIsNotRecorded(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	e.approved(1, "x = 1", "x = 2")
	p := e.forge.pulls[1]
	e.tip = p.Head
	e.git("update-ref", "refs/heads/main", e.tip)
	late := e.plan(1)
	p.State, p.MergeCommit = engine.Merged, e.tip
	stored := onePlan{Tree: e.git("rev-parse", e.tip+"^{tree}"), Status: string(late.Report.Status), Shown: late.Set.Shown()}
	records, err := recording.Record(t.Context(), e.Stage, recording.RecordInput{Client: e.client(), Branch: "main", Tip: e.tip, Plans: stored})
	e.check(err)
	if m := records[len(records)-1]; stored.Status != "nothing" || m.Approved == nil {
		t.Errorf("after a plan with status %s, the record is %s", stored.Status, m.JSON())
	}
}
