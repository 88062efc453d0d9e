// Package changelog derives what runs have changed: the resources of each root, and the pull request or
// other source of each change.
package changelog

import (
	"cmp"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Env is the records of one environment of one project.
type Env struct {
	Name, Project string
	// Runs are oldest first.
	Runs   []record.Changes
	Merges []record.Merge
	// Applies include the partial ones and the drift corrections.
	Applies []record.Apply
	// Requesters has who asked for each repair, by its op.
	Requesters map[string]string
}

// Source is where a change came from. It is zero if no pull request is recorded.
type Source struct {
	Pull int
	// Push is a commit that no pull request merged.
	Push string
	// Requested reports a repair that a user asked for. Pull is then only where the request was posted.
	Requested bool
}

// Line is one entry of the changelog: what one run changed for one pull request or other [Source].
type Line struct {
	Source

	Env                      string
	Project                  string `json:"Member"` // its name in stored indexes
	Commit, Timestamp, Cause string
	Authors                  []string
	MergedBy                 string `json:",omitempty"`
	Rows                     []Row
	// Partial reports that the run did not finish all of its roots.
	Partial bool
}

// Row is a change that has started. Without an address, it is a root that changed something else, such as an output.
type Row struct {
	record.ResourceChange

	// Root is the root's name at the time of the run, and RootNow its name after later renames.
	Root, RootNow string
	// ApprovedOn are the ops at which its approvers approved, as far as the ledger says.
	ApprovedOn []string `json:",omitempty"`
	// AppliedAt is zero unless the change has applied, and the ledger says when.
	AppliedAt time.Time `json:",omitzero"`
}

// Lines returns an environment's changelog, newest first. A change that several pull requests caused appears in the [Line]
// of each.
func Lines(env Env) (lines []Line) {
	x := indexOf(env)
	for i, run := range env.Runs {
		lines = append(lines, x.linesOf(run, x.recordsOf(i))...)
		for _, root := range run.Roots {
			if root.Outcome == record.OutcomeApplied && run.Cause == "" {
				x.reached[rootAt{root.Root, run.Commit}] = true
			}
		}
	}
	slices.Reverse(lines)
	return lines
}

func (x *index) linesOf(run record.Changes, applies []record.Apply) (lines []Line) {
	partial := isPartial(run, applies)
	add := func(from origin, root record.RootChanges, row Row) {
		c := credit.OfChange(from.merge, root, row.ResourceChange)
		row.credit(c, applies)
		i := slices.IndexFunc(lines, func(l Line) bool { return l.Source == from.Source })
		if i < 0 {
			i = len(lines)
			lines = append(lines, Line{Source: from.Source, Env: x.Name, Project: x.Project, Commit: run.Commit, Timestamp: run.Timestamp, Cause: run.Cause, Partial: partial})
		}
		lines[i].Authors = lists.Union(lines[i].Authors, c.Authors)
		lines[i].MergedBy = c.MergedBy
		lines[i].Rows = append(lines[i].Rows, row)
	}
	for _, root := range run.Roots {
		merges := x.carried(run, root.Root)
		row := Row{Root: root.Root, RootNow: x.names.Now(run, root.Root)}
		if len(root.Resources) == 0 {
			row.Outcome = root.Outcome
			for _, from := range x.originsOf(root, pullsOf(merges), merges) {
				add(from, root, row)
			}
		}
		for _, c := range root.Resources {
			row.ResourceChange = c
			row.Result = root.ResultOf(c)
			if row.Outcome == record.OutcomeNotStarted {
				continue
			}
			for _, from := range x.originsOf(root, c.Pulls, merges) {
				add(from, root, row)
			}
		}
	}
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(a.Pull, b.Pull) })
	return lines
}

// isPartial reports whether a run left some of its roots unfinished, given the apply records that it wrote. Only a run
// that applies merges always writes such a record.
func isPartial(run record.Changes, applies []record.Apply) bool {
	if slices.ContainsFunc(run.Roots, func(r record.RootChanges) bool { return r.Outcome != record.OutcomeApplied }) {
		return true
	}
	return run.Cause == "" && !slices.ContainsFunc(applies, func(r record.Apply) bool { return len(r.Behind) == 0 })
}

// credit sets who approved the row, where, and when it applied. Earlier releases recorded no approvers for a root that
// changed no resource, so those may have to come from the run's apply records.
func (row *Row) credit(c credit.Credit, applies []record.Apply) {
	row.AppliedAt = c.At
	names := c.Approvals.Names()
	row.Approvers = lists.Union(lists.Among(row.Approvers, names), names) // in the order of the record
	for _, a := range c.Approvals {
		if a.Op != "" {
			row.ApprovedOn = lists.Union(row.ApprovedOn, []string{a.Op})
		}
	}
	for _, r := range applies {
		if row.Address == "" && len(row.Approvers) == 0 && r.Via == record.ViaGate && len(r.Gates) <= 1 {
			row.Approvers = r.ApprovedBy
		}
	}
}

// Approvers returns everyone who approved one of the line's changes.
func (l Line) Approvers() (names []string) {
	for _, row := range l.Rows {
		names = lists.Union(names, row.Approvers)
	}
	return names
}

// Roots returns the names of the roots that the line's changes are in.
func (l Line) Roots() (names []string) {
	for _, row := range l.Rows {
		names = append(names, row.Root)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Counts returns the changes that are known, and those that may have happened.
func (l Line) Counts() (done, possible Counts) {
	var all record.RootChanges
	for _, row := range l.Rows {
		if row.Address != "" {
			all.Resources = append(all.Resources, row.ResourceChange)
		}
	}
	sum := RootsOf([]record.RootChanges{all})[0]
	return sum.Done, sum.Possible
}

// Outcome returns the worst outcome of the line's changes.
func (l Line) Outcome() record.Outcome {
	for _, outcome := range []record.Outcome{record.OutcomeFailed, record.OutcomeUnknown} {
		if slices.ContainsFunc(l.Rows, func(row Row) bool { return row.Outcome == outcome }) {
			return outcome
		}
	}
	return record.OutcomeApplied
}
