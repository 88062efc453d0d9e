package applying

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// decideGate authorises the whole plan by the commit's own gate, or refuses the apply.
func decideGate(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, covered cover.Report) error {
	main := gates.Gate{Kind: gates.Main, Op: a.Op, Name: t.Policy.Env.Gate, Digest: a.Report.Digest}
	description := a.title() + ": " + strings.Join(gates.MembersOf(a.Set.Document), ", ")
	answers, err := (asker{st, in.Site, a}).ask(ctx, request{GatedPlan: GatedPlan{Gate: main, Plan: a.Set}, description: description})
	if err != nil {
		return err
	}
	g := answers[0]
	a.Report.Approval = report.ApprovalOf(g.outcome.Verdict)
	if g.outcome.ByDigest.Satisfied {
		a.Report.Green.Cover = coverRows(g.outcome.Cover)
	}
	if g.State != gates.Open {
		a.refuseAt(g.closure(), covered)
		return nil
	}
	a.State, err = a.newState(a.Set, a.Report.Digest)
	if err != nil {
		return err
	}
	a.allow(record.ViaGate, nil)
	a.Before.Covering = nil // this approval is for all that remains
	return nil
}

func (a *Apply) refuse(why report.Refusal, message string) {
	a.Report.Status, a.Report.Refusal, a.Report.Message = report.Refused, why, message
}

// nothingToApply records a commit without changes as applied.
func nothingToApply(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) error {
	if err := writeApplied(ctx, st, in.Site, a, t.line, record.ViaNothing, nil); err != nil {
		return err
	}
	a.Report.Status, a.Report.Message = report.Nothing, "nothing to apply"
	// The rest of a commit may have been in an older apply, which has ended since.
	if len(Confirmed(a)) > 0 || in.Earlier != nil && HasBusy(in.Earlier) && len(a.Before.Plans) > 0 {
		a.reportApplied()
	}
	return nil
}
