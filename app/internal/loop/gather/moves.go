package gather

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
)

// addWaitingMoves warns of the roots whose move from a former environment waits for its approval. Call AddOutlook
// first, which reads the stopped roots.
func (r Reader) addWaitingMoves(ctx context.Context, repo engine.Repo, plan hosting.Plan, in *note.Input) error {
	var waiting []string
	for _, m := range plan.Report.Members {
		if in.Held.Holds.Stopped[m.Member].Cause == record.NotApproved {
			waiting = append(waiting, m.Member)
		}
	}
	if len(waiting) == 0 {
		return nil
	}
	run, found, err := r.Store.NewestRun(ctx, repo, plan.Env, plan.Project)
	if err != nil || !found || run.Apply.Set == nil {
		return err
	}
	moving := slices.DeleteFunc(waiting, func(root string) bool {
		m := run.Apply.Set.Members[root]
		return m == nil || !m.Inherited
	})
	if len(moving) > 0 {
		in.Warnings = append(in.Warnings, "The move of "+strings.Join(moving, ", ")+" to environment "+plan.Env+" waits for its approval, which this pull request cannot give. "+
			"If you merge before the move has applied, this change needs another approval.")
	}
	return nil
}
