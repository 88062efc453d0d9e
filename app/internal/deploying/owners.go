package deploying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/executor"
	"github.com/chant-bot/chant/app/internal/failure"
)

// checkOwners holds a plan that lacks an owner or a waiver. A pull request's environment has no
// gates, so it has no owners, and nobody can waive a denial there.
func (j *job) checkOwners(ctx context.Context, t *executor.Task) error {
	if j.own != nil {
		if denied := t.Set.Side().Objections(t.Member()); len(denied) > 0 {
			return failure.Refusef("policy %s denies %s: %s", denied[0].Rule, t.Member(), denied[0].Message)
		}
		return nil
	}
	set, err := j.session.ForOwners(ctx, t.StepRef, t.Set)
	if err != nil || set == nil {
		return err
	}
	answer, err := j.gates().Owners(ctx, t.Component.Name, j.in.Commit, set.Side())
	if err != nil || answer.Approved {
		return err
	}
	if t.IsRollback() { // no later run resumes it
		return failure.Refusef("%s was not rolled back: %s", t.Member(), answer.Reason)
	}
	if j.closed.CompareAndSwap(nil, &answer) && j.in.Show != nil {
		j.in.Show(set.Document)
	}
	return executor.ErrGateClosed
}
