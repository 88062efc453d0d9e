package applying

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// byRoot is the strategy in which a root that may not start stops only its dependents.
type byRoot struct{}

// checkInput accepts every input. A later wave needs no resume record, because the ledger has the earlier ones.
func (byRoot) checkInput(ApplyInput) error { return nil }

func (byRoot) afterPlan(*Apply) {}

// isRetry reports whether a user has run the same commit again, to retry its failed roots. A run that a new approval
// started is no retry. Nor is one after `chant apply`, which has already released the roots that it names.
func (byRoot) isRetry(a *Apply, in ApplyInput, snap *ledger.Snapshot, env rootstate.Env, news rootstate.News) (bool, error) {
	repeated := news.Repeats() && in.Earlier == nil && !in.IfDue && in.Wave <= 1
	if !repeated || !in.Job {
		return repeated, nil
	}
	mark, err := repository.ReadMark(snap, a.Prefix, env.Name)
	return !env.Due(news, mark).Requested, err
}

func (byRoot) authorise(ctx context.Context, rn *runner) error {
	if err := rn.recallWaves(ctx); err != nil {
		return err
	}
	return rn.decideRoots(ctx)
}

// decideRoots authorises each root that an approved plan covers, and stops the others with their dependents.
func (rn *runner) decideRoots(ctx context.Context) (err error) {
	a := rn.apply
	// Forget the earlier runs: the ledger says which commit each root has applied, and why it is stopped.
	a.Before.Held = nil
	a.Before.Covering = nil
	a.Before.Gates = nil
	a.Round, err = newestRound(a, rn.snap, nil)
	if err != nil {
		return err
	}
	a.Round = max(1, a.Round)
	covered := a.cover(rn.approved, a.Set)
	a.setCover(covered)
	noteVotes(a, covered)
	if hasNothingLeft(a, covered, rn.Now()) {
		return rn.nothingToApply(ctx)
	}
	soFar, err := rn.coverByRootGates(ctx, covered)
	if err != nil {
		return err
	}
	a.setCover(covered)
	if err := rn.explainUncovered(ctx, covered); err != nil {
		return err
	}
	a.State, err = a.newState(a.Set, a.digest())
	if err != nil {
		return err
	}
	stopMembers(a, rn.Now())
	inheritErrors(a, rn.in)
	if err := holdStopped(a); err != nil {
		return err
	}
	covered.Members = slices.DeleteFunc(covered.Members, func(v cover.Verdict) bool { return a.Stops[v.Member].Cause != "" })
	a.allow(record.ViaMerges, a.rely(covered))
	if len(a.Covering) == 0 {
		a.Approval = report.Approval{Status: report.Pending}
	}
	a.Approval.Partial = soFar
	return nil
}

// coverByRootGates asks for an approval of the roots that no approved plan covers, and marks those that have one as
// covered. A user can approve all of them at one gate, or each at its own. soFar are the users who have approved the
// joint gate, if it needs more.
func (rn *runner) coverByRootGates(ctx context.Context, covered cover.Report) (soFar []string, _ error) {
	a := rn.apply
	var waiting []string
	facts := a.facts()
	for _, v := range covered.Members {
		if facts.NeedsApproval(v) {
			waiting = append(waiting, v.Member)
		}
	}
	requests, err := rootRequests(a, a.Set.WithGroups(waiting), covered)
	if err != nil {
		return nil, err
	}
	answers, err := rn.asker().ask(ctx, requests...)
	if err != nil {
		return nil, err
	}
	if len(answers) > 0 && answers[0].Code == gate.CodeTooFew {
		soFar = gate.Names(answers[0].outcome.Partial)
	}
	opened := false
	for _, g := range answers {
		if g.State == applygates.Open { // the approval is new, or the ledger lacks its plan
			opened = coverByGate(covered, waiting, a.Commit, g.GatedPlan) || opened
		}
	}
	if !opened {
		return soFar, nil
	}
	open := a.Gates.OfKind(applygates.Root).Without(isClosed)
	a.Gates = a.Gates.Without(func(g AskedGate) bool { return g.Kind == applygates.Root })
	soFar, err = rn.coverByRootGates(ctx, covered) // ask again for the roots that are still uncovered
	a.Gates = slices.Concat(a.Gates, open)
	return soFar, err
}

// rootRequests returns one gate for all roots that wait for an approval, and then one for each root or group.
func rootRequests(a *Apply, waiting []string, covered cover.Report) (requests []request, err error) {
	add := func(name, component string, members []string) error {
		set, err := a.Set.Only(members)
		if err != nil {
			return err
		}
		g := applygates.Gate{Kind: applygates.Root, Op: a.Op, Name: name, Component: component, Digest: set.Document.Digest}
		description := a.title() + ": " + strings.Join(slices.Sorted(maps.Keys(set.Members)), ", ")
		requests = append(requests, request{GatedPlan: GatedPlan{Gate: g, Plan: set}, description: description})
		return nil
	}
	if len(waiting) == 0 {
		return nil, nil
	}
	slices.Sort(waiting)
	all := a.Policy.Env.Gate
	joint, err := a.Set.Only(waiting)
	if err != nil {
		return nil, err
	}
	if usesOtherPlanAt(a, all, joint.Document.Digest, covered) {
		all = project.RootGate(all, strings.Join(waiting, "+")) // a new plan at the same gate would void its approval
	}
	err = add(all, "", waiting)
	for _, name := range waiting {
		if unit := a.Set.WithGroups([]string{name}); err == nil && len(unit) < len(waiting) && name == slices.Min(unit) {
			err = add(project.RootGate(a.Policy.Env.Gate, name), a.Set.Members[name].Component, unit)
		}
	}
	return requests, err
}

// usesOtherPlanAt reports whether the apply relies on an approval that was given at the named gate. Asking for another
// plan at that gate would void it.
func usesOtherPlanAt(a *Apply, name string, d digest.Digest, covered cover.Report) bool {
	here := func(p *cover.Merge) bool { return p != nil && p.Op == a.Op && p.Gate == name }
	keys := a.voteKeys(applygates.MembersOf(a.Set.Document))
	counts := func(p *cover.Merge) bool {
		return here(p) && !digest.Same(p.Digest, d) && slices.Contains(keys, history.KeyOf(p))
	}
	return slices.ContainsFunc(a.quorum.Votes.Plans(), counts) || slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool {
		return here(v.By) || slices.ContainsFunc(covered.Also[v.Member], here)
	})
}

// coverByGate marks the waiting roots in the plan of an open gate as covered, and reports whether there were any.
func coverByGate(covered cover.Report, waiting []string, commit string, g GatedPlan) (found bool) {
	by := &cover.Merge{AtGate: true, Commit: commit, Op: g.Op, Gate: g.Name, Digest: g.Approval.Digest, Approvers: g.Approval.By, Side: sideWith(g.Plan, g.Approval.Digest)}
	for i, v := range covered.Members {
		if g.Plan.Members[v.Member] != nil && v.Status == cover.Uncovered && slices.Contains(waiting, v.Member) {
			covered.Members[i] = cover.Verdict{Member: v.Member, Status: cover.Covered, By: by}
			found = true
		}
	}
	return found
}

func (byRoot) stop(a *Apply, stops rootstate.Stops) { a.Stops = stops }

// needsApplyCredentials is false if every root is stopped. Such an apply only records why.
func (byRoot) needsApplyCredentials(a *Apply) bool {
	return len(a.Covering) > 0 || len(a.Stops) < len(a.Set.Members)
}

func (byRoot) links(a *Apply, set *planning.PlanSet) map[string]run.Links {
	if a.gated() {
		return nil
	}
	links := make(map[string]run.Links, len(set.Members))
	for _, id := range a.identities {
		if set.Members[id.Name] != nil {
			links[id.Name] = run.Links{Upstream: lists.Among(a.Upstream[id.Name], a.Members), State: id.State, Gated: len(trailingGates(a, []string{id.Component})) > 0}
		}
	}
	return links
}

// withdrawn stops only the given steps if one is cancelled or reverted. The rest of its group then waits for that root.
func (byRoot) withdrawn(ex *execution, holds record.Holds, tasks []*executor.Task) string {
	a := ex.apply
	var members []string
	for _, t := range tasks {
		members = append(members, t.Member())
	}
	stops := a.span().Withdrawn(members, holds, a.reverted)
	if len(stops) == 0 {
		return ""
	}
	first, why := firstStop(stops)
	all := rootstate.Stops{}
	for _, name := range members {
		all[name] = record.Stop{Cause: record.Dependency, By: first}
	}
	maps.Copy(all, a.Stops)
	maps.Copy(all, stops)
	a.Stops = all
	return why
}

// recordedPlan returns the plan to store on the ledger, without the roots whose plans seem to show a secret, so that the
// others can be audited. Only an approval at a gate covers such a root, and the record names that gate.
func (byRoot) recordedPlan(a *Apply, snap *ledger.Snapshot) *planning.PlanSet {
	var refused []string
	var gated []*planning.PlanSet
	for _, g := range a.Gates.OfKind(applygates.Root) {
		gated = append(gated, g.Part.Set)
	}
	for _, g := range a.Earlier {
		if project.IsHotfixGate(g.Gate) {
			gated = append(gated, a.HotfixWith(g.Digest))
		}
	}
	for _, set := range gated {
		if set != nil && guards.Refused(snap, a.Prefix, set.Document, set.Shown().Hash()) {
			refused = append(refused, applygates.MembersOf(set.Document)...)
		}
	}
	if len(refused) == 0 && guards.Withheld(a.Set.Document) == "" {
		return a.Set
	}
	rest, err := a.Set.Only(slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool {
		own, err := a.Set.Only(a.Set.WithGroups([]string{name}))
		return err != nil || slices.Contains(refused, name) || guards.Withheld(own.Document) != ""
	}))
	if err != nil || len(rest.Members) == 0 {
		return a.Set // the caller will not store this plan either
	}
	return rest
}

// partFiles returns the ledger files that record a partial apply, or none if they would repeat the previous record.
func (byRoot) partFiles(a *Apply, snap *ledger.Snapshot, finished, behind []string, timestamp string) ([]ledger.File, error) {
	part := applyRecord(a, snap, record.ViaNothing, timestamp)
	if len(usedApprovers(a)) > 0 {
		part = applyRecord(a, snap, a.State.Via, timestamp)
	}
	a.Pending = a.span().Carried(behind...)
	part.Members = finished
	part.Behind = behind
	part.Pending = a.Pending
	parts, err := repository.ReadParts(snap, a.Prefix, part.Env, part.Commit)
	if err != nil || repeatsLast(part, parts) {
		return nil, err
	}
	plan, err := planFiles(a, snap, part.Via)
	return append(plan, ledger.File{Path: record.PartPath(a.Prefix, part.Env, part.Commit, len(parts)+1), Content: part.JSON()}), err
}

// repeatsLast reports whether a partial apply has got no further than the last recorded one.
func repeatsLast(part record.Apply, recorded []record.Apply) bool {
	if len(recorded) == 0 {
		return false
	}
	last := recorded[len(recorded)-1]
	finishedOthers := len(part.Members) > 0 && !slices.Equal(last.Members, part.Members)
	return !finishedOthers && slices.Equal(last.Behind, part.Behind)
}
