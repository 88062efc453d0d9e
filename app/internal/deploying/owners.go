package deploying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/executor"
	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/engine/report"
)

// checkOwners refuses a plan that lacks an owner or a waiver. A pull request's environment has no
// gates, so it has no owners, and nobody can waive a denial there.
func (d *Deployment) checkOwners(ctx context.Context, t *executor.Task) error {
	if d.own != nil {
		if denied := t.Set.Side().Objections(t.Member()); len(denied) > 0 {
			return failure.Refusef("policy %s denies %s: %s", denied[0].Rule, t.Member(), denied[0].Message)
		}
		return nil
	}
	set, err := d.session.ForOwners(ctx, t.StepRef, t.Set)
	if err != nil || set == nil {
		return err
	}
	a, err := d.gates().Owners(ctx, t.Component.Name, d.in.Commit, set.Side())
	if err != nil || a.Approved {
		return err
	}
	line := report.Line{Op: a.Op, Gate: a.Gate, Digest: a.Digest, Sources: a.Sources, Env: a.Env, Member: a.Member, Sign: a.SignFlags != ""}
	return failure.Refusef("%s was not applied: %s.%s", t.Member(), a.Reason, line.Advice())
}
