package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// Apply is the facts about an apply that has been planned.
type Apply struct {
	Range

	Path         Path
	Commit, Base string
	Machine      string // the ID of the one that applies
	// ByHand reports that a person has run the job or command. Beside has the tokens of the running applies.
	ByHand bool
	Beside []string
	// Unlocked are the interrupted groups whose states an administrator has checked.
	Unlocked []record.ReleasedGroup
	// ByRoot reports that roots advance separately. Otherwise the apply is a whole, and Approved
	// reports that its approvals or its gate let it start.
	ByRoot, Approved bool
	// Roots are all those of the environment. Plans has the selected ones, and is nil if planning failed.
	Roots []string
	Plans map[string]Plan
	// OnlyWave is the only wave to apply; 0 means all.
	OnlyWave int
	Earlier  Chain
	// Histories is the result of Trace.
	Histories map[string]History
	// Busy includes the result of [Env.Busy]. Those roots are in Plans, but were not planned.
	Busy Stops
	// Reverted has the roots with a change that a newer commit undoes.
	Reverted Stops
}

// Plan is the facts about one root's plan.
type Plan struct {
	// Empty reports that it has no changes. Its code Runs even so if its group has changes.
	Empty, Runs bool
	Failed      bool
	// Once reports that applying it twice could create or run something twice.
	Once bool
	// Hole reports that it reads an output that has no value yet.
	Hole bool
	// Source is the hash of the root's inputs.
	Source string
	Wave   int
	Group  []string
	// Order makes it wait for the planned roots of a lower order.
	Order int
	// Locks reports that its backend has a lock which excludes other machines.
	Locks bool
	// Hotfix reports that an approval lets this plan go ahead of the earlier environments.
	Hotfix bool
}

// Cover decides each root of a plan by the approved plans since that root's own commit. notRun has
// the roots whose code does not run.
func (a Apply) Cover(approved []cover.Merge, plan cover.Side, notRun map[string]bool) cover.Report {
	decide := cover.Decide
	if a.ByRoot {
		decide = cover.Sum
	}
	all, members, doc := cover.Report{Also: map[string][]*cover.Merge{}}, plan.Doc.Members, *plan.Doc
	plan.Doc = &doc
	for _, m := range members {
		doc.Members = []changeset.Member{m}
		r := decide(a.unused(m.Member, approved), plan, notRun)
		all.Members = append(all.Members, r.Members...)
		maps.Copy(all.Also, r.Also)
	}
	return all
}

// unused returns the approved plans that a root has not used, with what earlier attempts did to it.
func (a Apply) unused(root string, approved []cover.Merge) (plans []cover.Merge) {
	started, hold := slices.Index(a.Commits, a.StartedAt(root)), a.HoldOn(root)
	for _, p := range approved {
		if a.HasApplied(root, p.Commit) {
			continue
		}
		p.Includes = slices.DeleteFunc(slices.Clone(p.Includes), func(in cover.Included) bool { return !in.Deployed && a.HasApplied(root, in.Commit) })
		p.Attempted = started >= 0 && started <= slices.Index(a.Commits, p.Commit)
		cancelled := hold.Merge == p.Commit && !p.AtGate // an approval by merge can be recorded after the cancel
		if hold.Cause != "" && (p.Timestamp <= hold.Timestamp || cancelled) {
			p.Held = map[string]string{root: a.describe(hold)}
		} else if why := a.voided(p, root); why != "" {
			p.Held = map[string]string{root: why}
		}
		plans = append(plans, p)
	}
	return plans
}

func (a Apply) describe(hold record.Hold) string {
	if a.ByRoot {
		return "its apply " + hold.Reason
	}
	return "its apply " + hold.Reason + "; comment `chant apply`, or approve this plan"
}

// HoldOn returns the hold that stops a root's older approvals, or the zero Hold.
func (a Apply) HoldOn(root string) record.Hold {
	for _, h := range slices.Backward(a.Holds.Holds) {
		if h.Cause != record.Frozen && h.Has(root) && a.isHeldBy(h, root) && (h.Source == "" || h.Source == a.Plans[root].Source) {
			return h
		}
	}
	return record.Hold{}
}

// NeedsApproval reports whether a root is uncovered, and an approval of its present plan would let it
// start. By root, a hole is approved once its upstream has applied.
func (a Apply) NeedsApproval(v cover.Verdict) bool {
	if p := a.Plans[v.Member]; v.Status != cover.Uncovered || p.Failed || p.Hole && a.ByRoot || a.Busy[v.Member].Busy() {
		return false
	}
	return v.Code != cover.CodeHeld || !needsRetry(a.HoldOn(v.Member).Cause)
}

// needsRetry reports whether a hold lasts until a person asks for an apply.
func needsRetry(cause record.Cause) bool { return cause == record.Failed || cause == record.Cancelled }
