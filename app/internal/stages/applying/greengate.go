package applying

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// decideGate authorises the whole plan by the commit's own gate, or refuses the apply.
func (rn *runner) decideGate(ctx context.Context, covered cover.Report) error {
	a := rn.apply
	main := applygates.Gate{Kind: applygates.Main, Op: a.Op, Name: rn.target.Policy.Env.Gate, Digest: a.digest()}
	description := a.title() + ": " + strings.Join(applygates.MembersOf(a.Set.Document), ", ")
	answers, err := rn.asker().ask(ctx, request{GatedPlan: GatedPlan{Gate: main, Plan: a.Set}, description: description})
	if err != nil {
		return err
	}
	g := answers[0]
	a.Approval = report.ApprovalOf(g.outcome.Verdict)
	if g.outcome.ByDigest.Satisfied {
		a.setCover(g.outcome.Cover)
	}
	if g.State != applygates.Open {
		refuseAt(a, g.closure(), covered)
		return nil
	}
	a.State, err = a.newState(a.Set, g.Approval.Digest) // the records name the digest that was approved
	if err != nil {
		return err
	}
	a.allow(record.ViaGate, nil)
	a.Before.Covering = nil // this approval replaces those of earlier runs
	return nil
}

// nothingToApply records a commit without changes as applied.
func (rn *runner) nothingToApply(ctx context.Context) error {
	a := rn.apply
	if err := writeApplied(ctx, rn.Stage, rn.in.Client, a, rn.target.line, record.ViaNothing, nil); err != nil {
		return err
	}
	a.endAs(report.Nothing, "nothing to apply")
	// The previous run may have applied some roots and left the others to an older apply, which has ended since.
	finishedByOthers := rn.in.Earlier != nil && HasBusy(rn.in.Earlier) && len(a.Before.Plans) > 0
	if len(Confirmed(a)) > 0 || finishedByOthers {
		endAsApplied(a)
	}
	return nil
}
