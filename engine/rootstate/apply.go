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
	Machine      string // the ID of the machine that applies
	// ByHand reports that a person has run the job or command. Beside has the tokens of the other applies that are
	// running.
	ByHand bool
	Beside []string
	// Unlocked are the interrupted groups whose states an administrator has checked.
	Unlocked []record.ReleasedGroup
	// ByRoot reports that roots advance separately. Otherwise they all apply together, and Approved reports that the
	// merges' approvals or the gate let the apply start.
	ByRoot, Approved bool
	// Roots are all the roots of the environment. Plans has the selected ones, and is nil if planning failed.
	Roots []string
	Plans map[string]Plan
	// OnlyWave is the only wave to apply; 0 means all.
	OnlyWave int
	// Earlier are the environments that must apply a change before this one.
	Earlier Chain
	// Histories is the result of Trace.
	Histories map[string]History
	// Busy has the roots that wait for another running apply; see [Env.Busy]. They are in Plans, but were not planned.
	Busy Stops
	// Reverted has the roots with a change that a newer commit undoes.
	Reverted Stops
	// Quorum has each user's approvals of single plans, which may add up. Idle has, by root, the merges whose code has
	// not run because they gave it an empty plan.
	Quorum Quorum
	Idle   map[string]record.Idle
}

// Plan is the facts about one root's plan.
type Plan struct {
	// Empty reports that it has no changes. Runs reports that its code will run, which an empty plan does if its group
	// has changes.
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
	// Order is the root's order setting. The root waits for the planned roots with a lower value.
	Order int
	// Locks reports that its backend has a lock which excludes other machines.
	Locks bool
	// Hotfix reports that an approval lets this plan go ahead of the earlier environments.
	Hotfix bool
}

// Cover decides for each root whether the plans that were approved since its last apply cover its new plan. notRun
// has the roots whose code does not run.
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
	if first.Complete() {
		return first.Members[0], first.Also[root]
	}
	if len(a.Quorum.Votes) == 0 && !a.hasReverts() { // nothing else could cover it
		return first.Members[0], first.Also[root]
	}
	approved, atGates := a.withoutApprovedMerges(root, approved)
	// The plan of a merge that was reverted exactly may cover the root, but must not hide an older plan. So try with
	// and without the plans of reverted merges.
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

// withoutApprovedMerges removes from each plan's Includes the merges that no longer need an approval for a root. It
// also returns the votes that approved them.
func (a Apply) withoutApprovedMerges(root string, approved []cover.Merge) (plans []cover.Merge, by Votes) {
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

// unused returns the approved plans that a root has not applied. It marks those that an earlier apply has started,
// and those that a hold or a revocation voids.
func (a Apply) unused(root string, approved []cover.Merge) (plans []cover.Merge) {
	started := slices.Index(a.Commits, a.StartedAt(root))
	hold := a.HoldOn(root)
	for _, p := range approved {
		if a.HasApplied(root, p.Commit) {
			continue
		}
		p.Includes = slices.DeleteFunc(slices.Clone(p.Includes), func(in cover.Included) bool { return !in.Deployed && a.HasApplied(root, in.Commit) })
		p.Attempted = started >= 0 && started <= slices.Index(a.Commits, p.Commit)
		cancelled := hold.Merge == p.Commit && !p.AtGate // an approval by merging may be dated after the cancel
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
		if h.Cause == record.Frozen || !h.Has(root) {
			continue
		}
		sameInputs := h.Source == "" || h.Source == a.Plans[root].Source
		if sameInputs && a.isHeldBy(h, root) {
			return h
		}
	}
	return record.Hold{}
}

// NeedsApproval reports whether no approval covers a root, and approving its present plan would let it start. If roots
// apply separately, it is false for a plan that reads an unknown output, which is approved after its upstream has
// applied.
func (a Apply) NeedsApproval(v cover.Verdict) bool {
	p := a.Plans[v.Member]
	awaitsUpstream := p.Hole && a.ByRoot
	if v.Status != cover.Uncovered || p.Failed || awaitsUpstream || a.Busy[v.Member].Busy() {
		return false
	}
	return v.Code != cover.CodeHeld || !needsRetry(a.HoldOn(v.Member).Cause)
}

// needsRetry reports whether a hold lasts until a person asks for an apply.
func needsRetry(cause record.Cause) bool { return cause == record.Failed || cause == record.Cancelled }
