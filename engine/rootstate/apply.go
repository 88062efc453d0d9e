package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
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
	// Quorum has the approvals of single people, and Idle is that of the apply's Span.
	Quorum Quorum
	Idle   map[string]record.Idle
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
	all := cover.Report{Also: map[string][]*cover.Merge{}}
	for _, m := range plan.Doc.Members {
		v, also := a.coverRoot(a.unused(m.Member, approved), withOnly(plan, m), notRun)
		all.Members = append(all.Members, v)
		if len(also) > 0 {
			all.Also[m.Member] = also
		}
	}
	return all
}

// coverRoot decides the plan of one root. It also returns the approvals that the verdict needs besides its own.
func (a Apply) coverRoot(approved []cover.Merge, plan cover.Side, notRun map[string]bool) (cover.Verdict, []*cover.Merge) {
	decide := cover.Decide
	if a.ByRoot {
		decide = cover.Sum
	}
	root := plan.Doc.Members[0].Member
	first := decide(approved, plan, notRun)
	if first.Complete() || len(a.Quorum.Votes) == 0 && !a.hasReverts() {
		return first.Members[0], first.Also[root]
	}
	approved, atGates := a.withoutSettled(root, approved)
	// The plan of a cancelled merge may cover the root, but must not hide an older one.
	uncancelled := slices.DeleteFunc(slices.Clone(approved), func(p cover.Merge) bool { return !p.AtGate && a.Cancels(p.Commit, root) })
	var verdicts []cover.Verdict
	for _, plans := range [][]cover.Merge{approved, uncancelled} {
		r := decide(plans, plan, notRun)
		if r.Complete() {
			return r.Members[0], slices.Concat(r.Also[root], atGates.Plans())
		}
		verdicts = append(verdicts, r.Members[0])
	}
	if verdicts[1].Code == cover.CodeHeld {
		return a.byQuorum(verdicts[1], plan)
	}
	return a.byQuorum(verdicts[0], plan)
}

// withoutSettled returns plans that include only the merges which are still unapproved for a root, and the votes
// that approve the others.
func (a Apply) withoutSettled(root string, approved []cover.Merge) (plans []cover.Merge, by Votes) {
	span := Span{Range: a.Range, Idle: a.Idle}
	for _, p := range approved {
		var left []cover.Included
		for _, m := range p.Includes {
			if m.Members != nil {
				m.Members = lists.Among(m.Members, []string{root})
			}
			unapproved, votes := span.StillUnapproved(a.Quorum, []cover.Included{m})
			left = append(left, unapproved...)
			by = append(by, votes...)
		}
		p.Includes = left
		plans = append(plans, p)
	}
	return plans, by
}

func onlyRoot(plan cover.Side, root string) cover.Side {
	m, _ := plan.Doc.Member(root)
	return withOnly(plan, m)
}

func withOnly(plan cover.Side, m changeset.Member) cover.Side {
	plan.Doc = new(*plan.Doc)
	plan.Doc.Members = []changeset.Member{m}
	return plan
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
