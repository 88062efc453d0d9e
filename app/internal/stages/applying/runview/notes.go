// Package runview turns a stored apply into what notes, pages and summaries show. Its functions decide nothing
// about what applies.
package runview

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Asked returns the plans at the gates that an approval can open or has opened. The report has only the main plan.
func Asked(a *applying.Apply) (all []note.Asked) {
	scope := shownScope(a)
	for _, g := range applying.Gates(a) {
		if g.Kind == applygates.Hotfix {
			g.Plan = a.HotfixWith(g.Digest)
		}
		if g.Plan == nil || g.Pass == nil && g.Kind != applygates.Hotfix {
			continue
		}
		asked := AskedAt(a, g)
		if scope.ReviewRules && g.Kind == applygates.Root {
			rule := scope.RootsRule(g.Plan.Document)
			asked.Excluded = slices.Clone(rule.Authors)
			asked.Merges = rule.Merges
		}
		all = append(all, asked)
	}
	return all
}

// NoteMessage returns the report's message without the stops and gates of roots, which a note lays out itself.
func NoteMessage(a *applying.Apply) string {
	hasStoppedRoots := len(a.Stops) > 0 || len(a.Gates.OfKind(applygates.Root)) > 0
	if !hasStoppedRoots || a.Report.Status == report.Planned || a.Report.Status == report.Refused {
		return a.Report.Message
	}
	return applying.MessageWithoutStops(a)
}

// SignFlags returns the flags that end the apply's `chant approve` commands, if a waiting gate requires signatures.
func SignFlags(a *applying.Apply, p guards.Policy) string {
	for _, g := range applying.ClosedGates(a) {
		if p.Rule(g.Op, g.Name).Signed() || a.Policy.Rule(g.Op, g.Name).Signed() {
			return report.SignFlags("")
		}
	}
	return ""
}

// Ask returns who may approve at the gate where an apply waits. The review rule excludes authors, and requires a
// review at a round or a wave. p is the branch's current policy; the apply's own may be stricter.
func Ask(a *applying.Apply, p guards.Policy) note.Ask {
	ask := note.Ask{MinApprovals: max(p.Env.MinApprovals, a.Policy.Env.MinApprovals), Unenforced: p.Refuse, SignFlags: SignFlags(a, p), DeclaredIn: p.Env.DeclaredIn}
	ask.Central = p.Env.Central
	approvers := gate.Approvers{Env: p.Env}
	ask.Approvers, ask.Deadlock = approvers.Common(), approvers.Deadlock() != ""
	closed := applying.ClosedGates(a)
	if len(closed) > 0 {
		ask.Missing = closed[0].Missing
	}
	scope := shownScope(a)
	rule := scope.WholeRule()
	if rule == nil {
		return ask
	}
	ask.Review = a.Report.Status == report.Waiting
	if len(closed) > 0 {
		first := closed[0]
		ask.Review = ask.Review && scope.NeedsReview(first.Kind) && len(scope.ReviewedPulls(first.Plan.Document)) > 0
		if scope.ByRoot() {
			rule = scope.RootsRule(first.Plan.Document)
		}
	}
	ask.Merges = rule.Merges
	ask.Excluded = slices.Compact(slices.Sorted(slices.Values(rule.Authors)))
	ask.Unknown = slices.Compact(slices.Sorted(slices.Values(rule.Unresolved)))
	return ask
}

// AuthorsAt returns those whom the review rule excludes at a gate.
func AuthorsAt(a *applying.Apply, g applying.GatedPlan) []string {
	if g.Plan == nil {
		return nil
	}
	scope := shownScope(a)
	rule := scope.WholeRule()
	if rule == nil {
		return nil
	}
	if scope.ByRoot() {
		return scope.RootsRule(g.Plan.Document).Authors
	}
	return rule.Authors
}

// shownScope returns the apply's scope, with the approvals of merges as they were when it ran.
func shownScope(a *applying.Apply) applygates.Scope {
	scope := a.Scope()
	scope.Approved = func(m record.Merge) bool { return applygates.FoundApproved(a.Report, m) }
	scope.Settled = func(commit string) bool { return applygates.FoundAtGates(a.Report, commit) }
	return scope
}
