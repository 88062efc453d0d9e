package credit

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Approvals has one entry for each place where people approved.
type Approvals []record.UsedApproval

// Names returns everyone who approved.
func (all Approvals) Names() (names []string) {
	for _, a := range all {
		names = lists.Union(names, a.By)
	}
	return names
}

// With returns the approvals and some more. It leaves out one that names nobody.
func (all Approvals) With(more ...record.UsedApproval) Approvals {
	all = slices.Clone(all)
	for _, a := range more {
		i := slices.IndexFunc(all, func(known record.UsedApproval) bool { return known.Op == a.Op && known.Gate == a.Gate })
		switch {
		case len(a.By) == 0:
		case i < 0:
			a.By = lists.Union(nil, a.By)
			all = append(all, a)
		default:
			all[i].By = lists.Union(slices.Clone(all[i].By), a.By)
		}
	}
	return all
}

// by returns the approvals that some people gave.
func (all Approvals) by(people []string) (theirs Approvals) {
	for _, a := range all {
		a.By = lists.Among(a.By, people)
		theirs = theirs.With(a)
	}
	return theirs
}

// ApproversOf returns everyone whom the merges of a change credit with its approval. merges has them by pull request. A
// change without such a merge keeps the approvers of its record.
func ApproversOf(merges map[int]record.Merge, root record.RootChanges, c record.ResourceChange) (names []string) {
	for _, number := range c.Pulls {
		m, known := merges[number]
		if !known {
			return c.Approvers
		}
		names = lists.Union(names, approvalsOf(m, root, c).Names())
	}
	if len(names) == 0 {
		return c.Approvers
	}
	return lists.Union(lists.Among(c.Approvers, names), names) // in the order of the record
}

// ByPull returns the merges of pull requests, by number. Of two for one pull request, it keeps the one recorded last.
func ByPull(merges []record.Merge) map[int]record.Merge {
	all := map[int]record.Merge{}
	for _, m := range merges {
		if m.PR != nil && m.Timestamp >= all[*m.PR].Timestamp {
			all[*m.PR] = m
		}
	}
	return all
}

// reliance is the approvals that a run relied on for a change, by where they were given.
type reliance struct {
	onOwnPull, onOtherPulls, afterMerge Approvals
	// stands reports that the merge's own approval was valid, whether or not the run relied on it.
	stands bool
	// underOther reports that the approval of another pull request covered the root.
	underOther bool
}

// approvalsOf returns the approvals that allowed a merge's part in a change.
//
// A plan has the changes of all unapplied merges, so one approval can cover several. The merge's own valid approval
// replaces those of other pull requests if it showed the change. Otherwise it counts only if the run relied on it, or if
// it is what allowed an author to approve.
func approvalsOf(m record.Merge, root record.RootChanges, c record.ResourceChange) Approvals {
	r := relianceOf(m, root, c)
	shown := shows(m, root.Root, c)
	others := r.onOtherPulls.With(r.afterMerge...)
	inherited := r.stands && shown && r.underOther
	if inherited {
		others = r.afterMerge
	}
	own := r.onOwnPull
	needsOwn := inherited || len(others) == 0 || len(others.by(m.Authors)) > 0
	if r.stands && needsOwn && len(own) == 0 {
		own = own.With(ownApproval(m, m.Approval.ApprovedBy))
	}
	// An author may approve the changes of other merges in the same plan.
	independent := others.by(lists.Without(others.Names(), m.Authors))
	sharesPlan := r.underOther || hasOtherMerges(m, root)
	hasOtherApprovers := len(independent) > 0 || len(own) > 0 && shown
	if sharesPlan && hasOtherApprovers {
		others = independent
	}
	all := own.With(others...)
	position := func(a record.UsedApproval) int {
		return slices.IndexFunc(root.Approvals, func(used record.UsedApproval) bool { return used.Op == a.Op && used.Gate == a.Gate })
	}
	slices.SortStableFunc(all, func(a, b record.UsedApproval) int { return position(a) - position(b) }) // in the order of the record
	return all
}

func relianceOf(m record.Merge, root record.RootChanges, c record.ResourceChange) reliance {
	if len(root.Approvals) == 0 {
		return relianceOfNames(m, root, c)
	}
	r := reliance{stands: m.PR != nil && slices.Contains(root.StillApproved, *m.PR)}
	for _, a := range root.Approvals {
		if len(c.Approvers) > 0 { // they leave out those whose plans did not show this resource
			a.By = lists.Among(a.By, c.Approvers)
		}
		switch number, _, ofPull := project.PullOf(a.Op); {
		case ofPull && m.PR != nil && number == *m.PR:
			r.onOwnPull = r.onOwnPull.With(a)
		case ofPull || a.Op == "":
			r.onOtherPulls = r.onOtherPulls.With(a)
			r.underOther = true
		default:
			r.afterMerge = r.afterMerge.With(a)
		}
	}
	return r
}

// relianceOfNames reads a record of an earlier release, which has only the names of a change's approvers, or not even
// those.
func relianceOfNames(m record.Merge, root record.RootChanges, c record.ResourceChange) (r reliance) {
	own := lists.Among(c.Approvers, m.Approval.ApprovedBy)
	rest := record.UsedApproval{Op: root.Op, By: lists.Without(c.Approvers, own)}
	r.stands = len(own) > 0 || len(c.Approvers) == 0
	r.onOwnPull = r.onOwnPull.With(ownApproval(m, own))
	number, _, ofPull := project.PullOf(root.Op)
	underOwn := ofPull && m.PR != nil && number == *m.PR
	if underOwn {
		rest.Op = ""
	}
	if ofPull && !underOwn || len(c.Pulls) > 1 && r.stands {
		r.onOtherPulls = r.onOtherPulls.With(rest)
		r.underOther = true
	} else {
		r.afterMerge = r.afterMerge.With(rest)
	}
	return r
}

func ownApproval(m record.Merge, by []string) record.UsedApproval {
	return record.UsedApproval{Op: m.Op, By: by}
}

// shows reports whether a merge's own plan had a change with the same action. It is true if the record cannot say.
func shows(m record.Merge, root string, c record.ResourceChange) bool {
	neverListed := c.Address == "" || c.Deposed != "" || c.Action == record.ActionMove || c.Action == record.ActionImport
	if m.Own == nil || neverListed {
		return true
	}
	action, _, _ := strings.Cut(m.Own[root][c.Address], " ")
	return action == c.Action
}

func hasOtherMerges(m record.Merge, root record.RootChanges) bool {
	isOther := func(number int) bool { return m.PR == nil || number != *m.PR }
	return slices.ContainsFunc(root.Resources, func(c record.ResourceChange) bool { return slices.ContainsFunc(c.Pulls, isOther) })
}
