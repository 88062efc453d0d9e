package applying

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// byRoot reports whether members advance separately. A release or a correction applies as a whole.
func (a *Apply) byRoot() bool { return a.Policy.Env.ByRoot && a.Release == nil && a.Correction == nil }

// decideRoots authorises the members that are covered, and stops each other one with its dependents.
func decideRoots(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, snap *ledger.Snapshot, merges []cover.Merge) (err error) {
	// The ledger has what earlier runs left: each member's commit, and its holds.
	a.Before.Held, a.Before.Covering, a.Before.Gates = nil, nil, nil
	if a.Round, err = a.newestRound(snap, nil); err != nil {
		return err
	}
	a.Round = max(1, a.Round)
	covered := a.cover(merges, a.Set)
	if a.Report.Green.Cover = coverRows(covered); a.hasNothingLeft(covered, st.Now()) {
		return nothingToApply(ctx, st, in, t, a)
	}
	if err := askRoots(ctx, st, in, a, covered); err != nil {
		return err
	}
	a.Report.Green.Cover = coverRows(covered)
	if err := explainUncovered(ctx, st, in.Site, a, covered); err != nil {
		return err
	}
	if a.State, err = a.newState(a.Set, a.Report.Digest); err != nil {
		return err
	}
	a.stopMembers(st.Now())
	a.inheritErrors(in)
	if err := a.holdStopped(); err != nil {
		return err
	}
	covered.Members = slices.DeleteFunc(covered.Members, func(v cover.Verdict) bool { return a.Stops[v.Member].Cause != "" })
	if a.allow(record.ViaMerges, a.rely(covered)); len(a.Covering) == 0 {
		a.Report.Approval = report.Approval{Status: report.Pending}
	}
	return nil
}

// askRoots decides the environment's gate for all uncovered members and, if there are several, the gate
// of each. It updates the verdicts of those whose gate is open.
func askRoots(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply, covered cover.Report) error {
	var waiting []string
	facts := a.facts()
	for _, v := range covered.Members {
		if facts.NeedsApproval(v) {
			waiting = append(waiting, v.Member)
		}
	}
	passes, err := a.rootPasses(a.Set.WithGroups(waiting), covered)
	if err != nil || len(passes) == 0 {
		return err
	}
	a.RootGates = passes
	questions := make([]gating.Question, len(passes))
	for i, p := range passes {
		if questions[i], err = questionAt(ctx, st, in.Site, a, *p.Asked, p.Set.Document); err != nil {
			return err
		}
		questions[i].Plan, questions[i].Description = gatePlan(p.Set), a.title()+": "+strings.Join(slices.Sorted(maps.Keys(p.Set.Members)), ", ")
	}
	outcomes, err := gating.DecideAllOrWait(ctx, questions)
	if err != nil {
		return err
	}
	opened := false
	for i, out := range outcomes {
		p := passes[i]
		if p.Code, p.Missing = out.Code, out.Missing; out.Warning != "" {
			a.Warnings = lists.Union(a.Warnings, []string{out.Warning})
		}
		if out.Open { // approved just now, or its plan is not stored on the ledger
			p.Gates, opened = []Opened{*p.Asked}, a.coverByGate(covered, waiting, p, out) || opened
		} else if !slices.Contains([]gate.Code{gate.CodeNotApproved, gate.CodeOtherDigest, gate.CodeNoOwner, gate.CodeDenied}, out.Code) {
			out.Missing = nil // listed separately
			_, p.Closed = report.WhyClosed(out.Verdict)
		}
	}
	if !opened {
		return nil
	}
	open := slices.DeleteFunc(passes, (*Pass).waits)
	a.RootGates = nil
	err = askRoots(ctx, st, in, a, covered) // for the members that remain
	a.RootGates = slices.Concat(a.RootGates, open)
	return err
}

// rootPasses returns the plan of all waiting members, then that of each member or group.
func (a *Apply) rootPasses(waiting []string, covered cover.Report) (passes []*Pass, err error) {
	add := func(name, component string, members []string) error {
		set, err := a.Set.Only(members)
		if err == nil {
			passes = append(passes, &Pass{Set: set, Component: component, Asked: &Opened{Gate: name, Digest: set.Document.Digest}})
		}
		return err
	}
	if len(waiting) == 0 {
		return nil, nil
	}
	slices.Sort(waiting)
	all := a.Policy.Env.Gate
	if slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool { return v.By != nil && v.By.Op == a.Op && v.By.Gate == all }) {
		all = project.RootGate(all, strings.Join(waiting, "+")) // asking at the same gate would void the approval in use
	}
	err = add(all, "", waiting)
	for _, name := range waiting {
		if unit := a.Set.WithGroups([]string{name}); err == nil && len(unit) < len(waiting) && name == slices.Min(unit) {
			err = add(project.RootGate(a.Policy.Env.Gate, name), a.Set.Members[name].Component, unit)
		}
	}
	return passes, err
}

// coverByGate covers the waiting members of an open gate, and reports whether there was one.
func (a *Apply) coverByGate(covered cover.Report, waiting []string, p *Pass, out gating.Outcome) (found bool) {
	by := &cover.Merge{AtGate: true, Commit: a.Report.Head, Op: a.Op, Gate: p.Asked.Gate, Digest: p.Asked.Digest, Approvers: out.ApprovedBy(), Side: p.Set.Side()}
	for i, v := range covered.Members {
		if p.Set.Members[v.Member] != nil && v.Status == cover.Uncovered && slices.Contains(waiting, v.Member) {
			covered.Members[i], found = cover.Verdict{Member: v.Member, Status: cover.Covered, By: by}, true
		}
	}
	return found
}

// inheritErrors copies why members failed from the earlier runs, because the ledger has no text from a log.
func (a *Apply) inheritErrors(in ApplyInput) {
	a.Errors = map[string]string{}
	for _, earlier := range slices.Concat([]*Apply{cmp.Or(in.Earlier, &Apply{})}, in.overlap.Ended, in.overlap.Running) {
		for _, m := range earlier.Report.Members {
			if stop := a.Stops[m.Member]; stop.Cause == record.Failed || stop.Busy() {
				a.Errors[m.Member] = cmp.Or(earlier.errorOf(m), a.Errors[m.Member])
			}
		}
	}
}

func (a *Apply) errorOf(m report.Member) string {
	if a.Stops[m.Member].Cause != "" {
		return a.Errors[m.Member]
	}
	return cmp.Or(m.Error, cmp.Or(a.Passes().Member(m.Member), &run.MemberState{}).Error) // a running apply has not filled in its report
}

// reportRootGates adds the closed gates of the waiting members to the report's rounds, and returns
// the message that asks for their approval.
func (a *Apply) reportRootGates() (message string) {
	a.Report.Rounds = slices.DeleteFunc(slices.Clone(a.Report.Rounds), func(r report.Round) bool { return r.Roots })
	for _, p := range a.RootGates {
		if !p.waits() {
			continue
		}
		row := a.roundRow(p, nil)
		row.Roots, row.Reason = true, p.Closed
		if a.Report.Rounds = append(a.Report.Rounds, row); p.Component != "" {
			continue
		}
		var reasons []string
		for _, c := range a.Report.Green.Cover {
			if p.Set.Members[c.Member] != nil && c.Status == report.Uncovered {
				reasons = append(reasons, c.Member+" is not covered: "+c.Reason+".")
			}
		}
		if p.Closed != "" {
			reasons = append(reasons, "The gate is closed: "+strings.TrimSuffix(p.Closed, ".")+".")
		}
		if len(p.Missing) > 0 {
			reasons = append(reasons, "At this gate, "+gate.WhyMissing(p.Missing).Message+".")
		}
		if p.Code == gate.CodeUnknownAuthor || p.Code == gate.CodeAuthor {
			reasons = append(reasons, report.WithoutOutsider)
		}
		a.Report.Green.Approve, message = row.Approve, strings.Join(reasons, " ")+a.lineAt(*p.Asked, p.Set).Advice()
	}
	return message
}

// AppliedEarlier reports whether earlier applies by root left nothing of a merge for this one.
func AppliedEarlier(a *Apply, commit string) bool {
	r := RangeOf(a)
	reached := slices.ContainsFunc(a.Members, func(member string) bool { return r.HasApplied(member, commit) })
	return reached && !slices.Contains(r.Carried(a.Members...), commit)
}

// Pulls returns the pull requests that an apply's result is about, and apart from them those that it
// has applied in full although other roots are stopped.
func Pulls(a *Apply) (pulls, applied []int) {
	for _, m := range cmp.Or(a.Report.Green, &report.Green{}).Merges {
		switch {
		case m.PR == nil || AppliedEarlier(a, m.Commit):
		case a.Pending != nil && !slices.Contains(a.Pending, m.Commit):
			applied = append(applied, *m.PR)
		default:
			pulls = append(pulls, *m.PR)
		}
	}
	return pulls, applied
}
