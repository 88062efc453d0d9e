package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Asked returns the plans at the gates that an approval can open or has opened. The report has only the main plan.
func (a *Apply) Asked() (all []note.Asked) {
	scope := a.shownScope()
	for _, g := range Gates(a) {
		if g.Kind == applygates.Hotfix {
			g.Plan = a.hotfixWith(g.Digest)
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

// NoteMessage is the report's message without the stops and gates of roots, which a note lays out itself.
func (a *Apply) NoteMessage() string {
	switch status := a.Status; {
	case len(a.Stops)+len(a.Gates.OfKind(applygates.Root)) == 0, status == report.Planned, status == report.Refused:
		return a.Message
	case a.Passes() == nil:
		return a.notStarted()
	}
	return a.withCancel(a.endMessage())
}

// SignFlags returns the flags that end the apply's approve lines, if a waiting gate requires signatures.
func SignFlags(a *Apply, p guards.Policy) string {
	for _, g := range ClosedGates(a) {
		if p.Rule(g.Op, g.Name).Signed() || a.Policy.Rule(g.Op, g.Name).Signed() {
			return report.SignFlags("")
		}
	}
	return ""
}

// Ask returns who may approve at the waiting gate. The review rule excludes authors, and requires a
// review at a round or wave. p is the branch's policy; the apply's own also has the rules of its base.
func (a *Apply) Ask(p guards.Policy) note.Ask {
	ask := note.Ask{MinApprovals: max(p.Env.MinApprovals, a.Policy.Env.MinApprovals), Unenforced: p.Refuse, SignFlags: SignFlags(a, p), DeclaredIn: p.Env.DeclaredIn}
	ask.Central = p.Env.Central
	approvers := gate.Approvers{Env: p.Env}
	ask.Approvers, ask.Deadlock = approvers.Common(), approvers.Deadlock() != ""
	closed := ClosedGates(a)
	if len(closed) > 0 {
		ask.Missing = closed[0].Missing
	}
	scope := a.shownScope()
	rule := scope.WholeRule()
	if rule == nil {
		return ask
	}
	ask.Review = a.Status == report.Waiting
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
func (a *Apply) AuthorsAt(g GatedPlan) []string {
	if g.Plan == nil {
		return nil
	}
	scope := a.shownScope()
	rule := scope.WholeRule()
	if rule == nil {
		return nil
	}
	if scope.ByRoot() {
		return scope.RootsRule(g.Plan.Document).Authors
	}
	return rule.Authors
}

// changes reports whether the main pass changes a member.
func (a *Apply) changes(member string) bool {
	planned := a.Set.Members[member]
	return planned != nil && !planned.Planned.NoChanges
}

// shownScope has the approvals of merges as the apply found them.
func (a *Apply) shownScope() applygates.Scope {
	scope := a.Scope()
	scope.Approved = func(m record.Merge) bool { return applygates.FoundApproved(a.Report, m) }
	scope.Settled = func(commit string) bool { return applygates.FoundAtGates(a.Report, commit) }
	return scope
}
