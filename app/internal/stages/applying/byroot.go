package applying

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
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
	if err := coverByRootGates(ctx, st, in, t, a, covered); err != nil {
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

// coverByRootGates updates the verdicts of the uncovered members whose gate is open: that of all of them or,
// if there are several, their own.
func coverByRootGates(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, covered cover.Report) error {
	var waiting []string
	facts := a.facts()
	for _, v := range covered.Members {
		if facts.NeedsApproval(v) {
			waiting = append(waiting, v.Member)
		}
	}
	requests, err := a.rootRequests(a.Set.WithGroups(waiting), covered)
	if err != nil {
		return err
	}
	answers, err := (asker{st, in.Site, a}).ask(ctx, requests...)
	if err != nil {
		return err
	}
	opened := false
	for _, g := range answers {
		if g.State == gates.Open { // approved just now, or its plan is not stored on the ledger
			opened = coverByGate(covered, waiting, a.Report.Head, g.GatedPlan) || opened
		}
	}
	if !opened {
		return nil
	}
	open := slices.DeleteFunc(a.RootGates, (*Pass).waits)
	a.RootGates = nil
	err = coverByRootGates(ctx, st, in, t, a, covered) // for the members that remain
	a.RootGates = slices.Concat(a.RootGates, open)
	return err
}

// rootRequests returns the gate of all waiting members, then that of each member or group.
func (a *Apply) rootRequests(waiting []string, covered cover.Report) (requests []request, err error) {
	add := func(name, component string, members []string) error {
		set, err := a.Set.Only(members)
		if err != nil {
			return err
		}
		g := gates.Gate{Kind: gates.Root, Op: a.Op, Name: name, Component: component, Digest: set.Document.Digest}
		description := a.title() + ": " + strings.Join(slices.Sorted(maps.Keys(set.Members)), ", ")
		requests = append(requests, request{GatedPlan: GatedPlan{Gate: g, Plan: set}, description: description})
		return nil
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
	return requests, err
}

// coverByGate covers the waiting members of a commit's open gate, and reports whether there was one.
func coverByGate(covered cover.Report, waiting []string, commit string, g GatedPlan) (found bool) {
	by := &cover.Merge{AtGate: true, Commit: commit, Op: g.Op, Gate: g.Name, Digest: g.Digest, Approvers: g.Approval.By, Side: g.Plan.Side()}
	for i, v := range covered.Members {
		if g.Plan.Members[v.Member] != nil && v.Status == cover.Uncovered && slices.Contains(waiting, v.Member) {
			covered.Members[i] = cover.Verdict{Member: v.Member, Status: cover.Covered, By: by}
			found = true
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
