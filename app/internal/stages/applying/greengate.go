package applying

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// decideGate decides the green commit's own gate for the whole plan.
func decideGate(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, covered cover.Report) error {
	q, err := questionAt(ctx, st, in.Site, a, Opened{Gate: t.Policy.Env.Gate, Digest: a.Report.Digest}, a.Set.Document)
	if err != nil {
		return err
	}
	out, err := a.decideOrWait(ctx, q, a.Set, a.describe())
	if err != nil {
		return err
	}
	if a.Report.Approval = report.ApprovalOf(out.Verdict); out.ByDigest.Satisfied {
		a.Report.Green.Cover = coverRows(out.Cover)
	}
	if !out.Open {
		a.wait(out, covered)
		return nil
	}
	if a.State, err = a.newState(a.Set, a.Report.Digest); err != nil {
		return err
	}
	a.allow(record.ViaGate, nil)
	a.Before.Covering = nil // this approval is for all that remains
	a.Gates = []Opened{{Gate: q.Query.Gate, Digest: q.Query.Digest, Sources: out.Basis.Sources}}
	return nil
}

// wait refuses the apply at its closed gate, and adds the command that opens it.
func (a *Apply) wait(out gating.Outcome, covered cover.Report) {
	line := a.lineAt(Opened{Gate: a.Policy.Env.Gate, Digest: a.Report.Digest}, a.Set)
	if out.Code != gate.CodeUnknownInputs {
		a.Report.Green.Approve = line.Comment()
	}
	refusal, message := report.WhyClosed(out.Verdict)
	a.Code, a.Missing, a.Closed = out.Code, out.Missing, message
	switch out.Code {
	case gate.CodeUnenforced, gate.CodeUnknownInputs, gate.CodeUnrecorded: // no approval helps yet
	case gate.CodeOtherDigest:
		a.Closed = report.PlanChangedReason(out.Basis.PlanDigest, line.Digest) + out.Difference
		message = line.PlanChanged(out.Basis.PlanDigest) + out.Difference
	case gate.CodeNotApproved, gate.CodeRevoked, gate.CodeTooFew:
		if message = line.NotCovered(covered); a.Correction != nil {
			message = driftMessage(covered, line)
		}
	case gate.CodeOtherSources, gate.CodeNoSources, gate.CodeNoOwner, gate.CodeDenied:
		message = "Nothing was applied: " + message + "." + line.Advice()
	case gate.CodeUnknownAuthor: // no one is eligible
		message = "No approval counts, so nothing was applied: " + out.Message + ". " + report.WithoutOutsider
	case gate.CodeAuthor:
		if message += line.Advice(); a.Correction == nil {
			message += " " + report.WithoutOutsider
		}
	default:
		message += line.Advice()
	}
	if out.Code == gate.CodeRevoked {
		message = "At this gate, " + out.Message + ". " + message
	}
	if out.Code == gate.CodeTooFew {
		message = "This gate has " + out.Message + ". " + message
	}
	if missing := gate.WhyMissing(out.Missing).Message; !strings.Contains(message, missing) {
		message = "At this gate, " + missing + ". " + message
	}
	a.refuse(refusal, message)
}

func (a *Apply) refuse(why report.Refusal, message string) {
	a.Report.Status, a.Report.Refusal, a.Report.Message = report.Refused, why, message
}

func (a *Apply) describe() string {
	names := make([]string, 0, len(a.Report.Members))
	for _, m := range a.Report.Members {
		names = append(names, m.Member)
	}
	return a.title() + ": " + strings.Join(names, ", ")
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
