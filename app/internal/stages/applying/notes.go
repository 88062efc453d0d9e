package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// Asked returns the plans at the gates of rounds and waves. The report has only the main plan.
func (a *Apply) Asked() []note.Asked {
	var out []note.Asked
	for _, p := range a.Further() {
		if p.Asked != nil {
			out = append(out, note.Asked{Gate: p.Asked.Gate, Document: p.Set.Document, RunsCode: p.Set.RunsCode(), Details: p.Set.Details()})
			if a.scope().WholeRule() != nil && slices.Contains(a.RootGates, p) {
				rule := a.scope().RootsRule(p.Set.Document)
				out[len(out)-1].Excluded, out[len(out)-1].Merges = slices.Concat(rule.Authors, rule.Unresolved), rule.Merges
			}
		}
	}
	return out
}

// NoteMessage is the report's message without the stops and gates of roots, which a note lays out itself.
func (a *Apply) NoteMessage() string {
	switch status := a.Report.Status; {
	case len(a.Stops)+len(a.RootGates) == 0, status == report.Planned, status == report.Refused:
		return a.Report.Message
	case a.Passes() == nil:
		return a.notStarted()
	}
	return a.withCancel(a.endMessage())
}

// lineAt returns the line that approves a set at one of the apply's gates.
func (a *Apply) lineAt(g Opened, set *planning.PlanSet) report.Line {
	return report.Line{Op: a.opOf(g), Gate: g.Gate, Digest: g.Digest, Sources: set.Side().Hash(), Sign: a.ruleAt(g).Signed()}
}

// LineAt returns the line that approves a pass at the gate where it waits.
func LineAt(a *Apply, g Opened, p *Pass) report.Line { return a.lineAt(g, p.Set) }

// SignFlags returns the flags that end the apply's approve lines, if a waiting gate requires signatures.
func SignFlags(a *Apply, p gating.Policy) string {
	for at := range a.AllWaiting() {
		if p.Rule(a.opOf(at), at.Gate).Signed() || a.Policy.Rule(a.opOf(at), at.Gate).Signed() {
			return report.SignFlags("")
		}
	}
	return ""
}

// Ask returns who may approve at the waiting gate. The review rule excludes authors, and requires a
// review at a round or wave. p is the branch's policy; the apply's own also has the rules of its base.
func (a *Apply) Ask(p gating.Policy) note.Ask {
	ask := note.Ask{MinApprovals: max(p.Env.MinApprovals, a.Policy.Env.MinApprovals), Unenforced: p.Refuse, SignFlags: SignFlags(a, p)}
	approvers := gate.Approvers{Env: p.Env}
	ask.Approvers, ask.Deadlock = approvers.Common(), approvers.Deadlock() != ""
	_, waits, ok := a.Waiting()
	if ok {
		ask.Missing = waits.Missing
	}
	if rule := a.scope().WholeRule(); rule != nil {
		ask.Review = a.Report.Status == report.Waiting && (!ok || len(a.scope().ReviewedPulls(waits.Set.Document)) > 0)
		if ok && a.byRoot() {
			rule, ask.Review = a.scope().RootsRule(waits.Set.Document), ask.Review && (waits.Wave > 0 || slices.Contains(a.ComponentGates, waits))
		}
		if ask.Excluded = slices.Concat(rule.Authors, rule.Unresolved); a.byRoot() {
			ask.Merges = rule.Merges
		}
		slices.Sort(ask.Excluded)
		ask.Excluded = slices.Compact(ask.Excluded)
	}
	return ask
}

// VerdictNow decides the first waiting gate again, for display. An approval or a revocation that leaves it closed starts no run.
func VerdictNow(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) (gate.Verdict, error) {
	at, p, waits := a.Waiting()
	if !waits {
		return gate.Verdict{}, nil
	}
	lines, err := gating.GateLines(snap, a.Prefix, a.opOf(at))
	if err != nil || !slices.ContainsFunc(lines, func(l gate.Record) bool { return l.IsResolution() || l.RevokedBy != "" }) {
		return gate.Verdict{Missing: p.Missing}, err
	}
	q, err := questionAt(ctx, st, site, a, at, p.Set.Document)
	if err != nil {
		return gate.Verdict{}, err
	}
	return gating.Decide(ctx, snap, a.Prefix, q.Query, q.Approvers, gate.Facts{Plan: gatePlan(p.Set)})
}

// changes reports whether the main pass changes a member.
func (a *Apply) changes(member string) bool {
	planned := a.Set.Members[member]
	return planned != nil && !planned.Planned.NoChanges
}
