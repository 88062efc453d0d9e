package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// everyApprover names everyone who approved the note's changes, also if more approvals are needed.
func (in Input) everyApprover() []string {
	r := in.Report
	if byMerge(r) {
		return nil
	}
	all := in.ownApprovers()
	if _, waits := in.waiting(); waits || !in.Story.Merged { // otherwise the run's open gate has only other merges
		all = slices.Concat(all, r.Approval.Partial)
	}
	return lists.Without(lists.Union(nil, people(all)), []string{gate.Nobody})
}

// ownApprovers returns who approved the note's changes. A merged pull request's report is that of a whole run, so its
// approvers may be those of other merges.
func (in Input) ownApprovers() []string {
	r := in.Report
	all := in.here(in.Story.Credits.Approvers())
	if !in.Story.Merged {
		all = approvers(r)
	}
	for _, m := range r.Members {
		if !in.isCredited(m) {
			later, _ := r.LaterOf(m)
			all = lists.Union(all, slices.Concat(in.coveringApprovers(m), later.ApprovedBy))
		}
	}
	if len(all) == 0 && r.Status == report.Applied {
		return approvers(r)
	}
	return all
}

// isCredited reports whether a root has applied, and the ledger says under which approvals.
func (in Input) isCredited(m report.Member) bool {
	return m.Status == report.MemberApplied && len(in.Story.Credits.Of(m.Member).Approvals) > 0
}

// coveringApprovers returns who approved the plan that covers a root.
func (in Input) coveringApprovers(m report.Member) []string {
	r := in.Report
	c, _ := coverOf(r, m)
	if c.Status == report.Uncovered {
		return nil
	}
	all := in.here(in.ApprovedBy[m.Member])
	if c.Status != report.Covered {
		return all
	}
	if c.By == nil {
		return slices.Concat(all, r.Approval.ApprovedBy)
	}
	i := slices.IndexFunc(r.Green.Merges, func(row report.Merge) bool { return row.PR != nil && *row.PR == c.By.PR })
	switch {
	case i < 0:
		return all
	case in.Story.Merged:
		return r.Green.Merges[i].ApprovedBy
	}
	return slices.Concat(all, r.Green.Merges[i].ApprovedBy)
}

// creditedRemark names the approvers of a root that has applied, each group after the pull request on which it approved.
func (in Input) creditedRemark(root string) string {
	var places []string
	for _, a := range in.Story.Credits.Of(root).Approvals {
		names := nameList(people(in.here(a.By)), 3)
		if number, _, ofPull := project.PullOf(a.Op); ofPull && in.Report.Green != nil {
			names = in.prName(number) + ", " + names
		}
		places = lists.Union(places, []string{names})
	}
	return strings.Join(places, "; ")
}
