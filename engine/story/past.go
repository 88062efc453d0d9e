package story

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Past is what the ledger says about a merged pull request.
type Past struct {
	// Approved has the entries of the merge's approved plan, if they were read. The records of runs have no values.
	Approved map[Part]changeset.Entry
	Merge    record.Merge
	// Later are the merges after Merge. Runs are the applies of its commit and of theirs, oldest first.
	Later []record.Merge
	Runs  []record.Changes
}

// Fate is what has become of a change that no plan has any more.
type Fate string

// The fates. A change that did not finish has the description of its record.Result as its fate.
const (
	Applied    Fate = "applied"
	Superseded Fate = "superseded"
)

// Settled is a change that is no longer planned, with its fate.
type Settled struct {
	changeset.Entry

	Fate Fate
	// effect is the action that has really taken place, or "".
	effect changeset.Action
}

// Sum returns the single action that two successive changes to a resource amount to, such as a replacement for a delete
// and a create. earlier may be "".
func Sum(earlier, later changeset.Action) changeset.Action {
	destroyed := earlier == changeset.Delete || earlier == changeset.Replace
	existsAgain := later == changeset.Create || later == changeset.Update
	if destroyed && existsAgain {
		return changeset.Replace
	}
	return later
}

// finishedAt returns the commit of the first run that applied a root with the merge, or "".
func (p Past) finishedAt(root string) string {
	for _, run := range p.Runs {
		if slices.ContainsFunc(run.Roots, func(r record.RootChanges) bool { return r.Root == root && r.Outcome == record.OutcomeApplied }) {
			return run.Commit
		}
	}
	return ""
}

// AppliedBefore reports whether a run at another commit has applied one of the merge's changes.
func (p Past) AppliedBefore(commit string) bool {
	return slices.ContainsFunc(p.Runs, func(run record.Changes) bool {
		return run.Commit != commit && slices.ContainsFunc(run.Roots, func(r record.RootChanges) bool {
			return r.Outcome == record.OutcomeApplied && slices.ContainsFunc(r.Resources, p.isOwn)
		})
	})
}

// FailedBefore reports whether a run at another commit started one of the merge's members and did not finish it.
func (p Past) FailedBefore(commit string) bool {
	return slices.ContainsFunc(p.Runs, func(run record.Changes) bool {
		return run.Commit != commit && slices.ContainsFunc(run.Roots, func(r record.RootChanges) bool {
			return r.Outcome != record.OutcomeApplied && slices.Contains(p.Merge.Changed, r.Root)
		})
	})
}

// PresentNames returns the merge's members as the later merges have renamed them.
func (p Past) PresentNames() []string {
	merges := rootstate.WithNewNames(append(slices.Clone(p.Later), p.Merge), nil, func(string, string) bool { return false })
	return merges[len(p.Later)].Changed
}

// DoneDespite returns the merge's changes that were applied, or may have been, although a later commit has undone the
// merge. From that commit's own run, it counts only the changes that came from this merge alone, because no other pull
// request's note lists those.
func (p Past) DoneDespite(commit string) []Settled {
	p.Runs = slices.Clone(p.Runs)
	for i, run := range p.Runs {
		if run.Commit == commit {
			p.Runs[i].Roots = p.withoutShared(run.Roots)
		}
	}
	return slices.DeleteFunc(p.settled(nothingPending), func(c Settled) bool { return c.Fate == Superseded })
}

func (p Past) withoutShared(roots []record.RootChanges) []record.RootChanges {
	roots = slices.Clone(roots)
	for i, root := range roots {
		roots[i].Resources = slices.DeleteFunc(slices.Clone(root.Resources), func(c record.ResourceChange) bool {
			return len(c.Pulls) > 1 || p.pushedSince(report.PartOf(c.Entry(root.Root)))
		})
	}
	return roots
}

// pushedSince reports whether a later direct push also contributed to a change. A run's record would not say, because
// it names only pull requests.
func (p Past) pushedSince(part Part) bool {
	return slices.ContainsFunc(p.Later, func(m record.Merge) bool { return m.PR == nil && m.Own[part.Root][part.Name] != "" })
}

func nothingPending(Part) bool { return false }

func (p Past) isOwn(c record.ResourceChange) bool {
	return p.Merge.PR != nil && slices.Contains(c.Pulls, *p.Merge.PR)
}

// editedSince reports whether a merge after a commit changed a root. Later is newest first.
func (p Past) editedSince(commit, root string) bool {
	for _, m := range p.Later {
		if m.Commit == commit {
			break
		}
		if slices.Contains(m.Changed, root) || m.Own[root] != nil {
			return true
		}
	}
	return false
}

// settled returns the merge's own changes that have had an effect or are no longer pending, sorted.
func (p Past) settled(pending func(Part) bool) []Settled {
	all := map[Part]Settled{}
	for root, own := range p.Merge.Own {
		for name, effect := range own {
			action, _, _ := strings.Cut(effect, " ")
			if effect == record.Undone || action == string(changeset.Read) {
				continue
			}
			part := Part{Root: root, Name: name}
			if !pending(part) && p.facts().IsOvertaken(root) {
				all[part] = Settled{Entry: changeset.Entry{Member: root, Address: name, Action: changeset.Action(action)}, Fate: Superseded}
			}
		}
	}
	for _, run := range p.Runs {
		for _, root := range run.Roots {
			p.addRun(all, run.Commit, root, pending)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Settled) int { return strings.Compare(a.Member+" "+a.Address, b.Member+" "+b.Address) })
}

func (p Past) addRun(all map[Part]Settled, commit string, root record.RootChanges, pending func(Part) bool) {
	for _, c := range root.Resources {
		if !p.isOwn(c) || c.From != "" {
			continue
		}
		e := c.Entry(root.Root)
		part := report.PartOf(e)
		result := root.ResultOf(c)
		if result.MayHaveApplied() && !pending(part) && !p.editedSince(commit, root.Root) {
			result = record.Result{Outcome: record.OutcomeApplied} // a later plan of the same code lacks the change
		}
		if result.Outcome == record.OutcomeApplied && p.isAsApproved(root, c) && p.Approved[part].Action == e.Action {
			e.Attributes = p.Approved[part].Attributes
		}
		next, changed := all[part].after(e, result)
		if !changed {
			continue
		}
		if next.effect != "" || !pending(part) {
			all[part] = next
		}
	}
}

// isAsApproved reports whether an own change ran under the merge's approval, and for no other merge.
func (p Past) isAsApproved(root record.RootChanges, c record.ResourceChange) bool {
	number, _, ofPull := project.PullOf(root.Op)
	return ofPull && slices.Equal(c.Pulls, []int{number})
}

// after returns the change's fate after one more attempt to apply it. s is zero before the first.
func (s Settled) after(e changeset.Entry, result record.Result) (_ Settled, changed bool) {
	effect := result.Effect(e.Action)
	failedCreate := result.Outcome == record.OutcomeFailed && e.Action == changeset.Create
	switch {
	case s.Fate == Applied && s.Action != changeset.NoOp: // already applied; this attempt is for another merge
		return s, false
	case result.Outcome == record.OutcomeNotStarted:
		return s, false
	case effect != "":
	case s.effect != "", s.Fate == Superseded && failedCreate:
		return s, false
	}
	e.Importing = e.Importing || s.Importing
	e.Action = Sum(s.effect, e.Action)
	return Settled{Entry: e, Fate: Fate(result.Describe()), effect: Sum(s.effect, effect)}, true
}

// Result returns what has become of a merge that an apply at a commit has finished, from the ledger alone.
func (p Past) Result(commit string) Story {
	r := report.Report{Stage: report.Apply, Env: p.Merge.Env, Project: p.Merge.Project, Head: commit, ChangeSet: &changeset.Document{}}
	return p.finish(r, false, nothingPending)
}

// finish completes the report of a merge's own changes with those of earlier runs. ran reports that the
// report's run applied one of its roots.
func (p Past) finish(r report.Report, ran bool, pending func(Part) bool) Story {
	s := Story{Finished: true, Credits: p.credits(true)}
	shown := map[Part]int{}
	for i, e := range r.ChangeSet.Entries {
		if lineage.Changing(e) {
			shown[report.PartOf(e)] = i
		}
	}
	for _, c := range p.settled(pending) {
		if i, found := shown[report.PartOf(c.Entry)]; found {
			e := &r.ChangeSet.Entries[i]
			addCount(r, *e, -1)
			e.Action = Sum(c.effect, e.Action)
			addCount(r, *e, 1)
			continue
		}
		ran = ran || c.Fate != Superseded
		if c.Fate != Applied {
			s.Settled = append(s.Settled, c)
		}
		if c.effect != "" {
			c.Action = c.effect
			r = withApplied(r, c.Entry)
		}
	}
	r.Status = report.Nothing
	if ran || slices.ContainsFunc(p.Merge.Changed, func(root string) bool { return p.finishedAt(root) != "" }) {
		r.Status = report.Applied
	}
	r.Members = withoutSuperseded(r, s.Credits)
	if who := s.Credits.Approvers(); len(who) > 0 {
		r.Approval.ApprovedBy = who
	}
	s.Report = p.withNotices(r)
	return s
}

// withApplied adds a change to a report whose members and change set are not shared.
func withApplied(r report.Report, e changeset.Entry) report.Report {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, e)
	if !slices.ContainsFunc(r.Members, func(m report.Member) bool { return m.Member == e.Member }) {
		r.Members = append(r.Members, report.Member{Member: e.Member, Status: report.MemberApplied})
	}
	if r.Green != nil { // the root must not be shown as having had nothing to apply
		r.Green.Cover = slices.DeleteFunc(r.Green.Cover, func(c report.Cover) bool { return c.Member == e.Member && c.Status == report.NothingDue })
	}
	if d, found := r.Details[e.Member]; found {
		r.Details[e.Member] = withoutResource(d, e.Address)
	}
	addCount(r, e, 1)
	return r
}

// withoutResource removes the details of a later change to the same resource.
func withoutResource(d report.Details, address string) report.Details {
	d.Resources = maps.Clone(d.Resources)
	d.Causes = maps.Clone(d.Causes)
	delete(d.Resources, address)
	delete(d.Causes, address)
	d.Partial = slices.DeleteFunc(slices.Clone(d.Partial), func(v terraform.PartialValue) bool { return v.Address == address })
	return d
}

func addCount(r report.Report, e changeset.Entry, n int) {
	i := slices.IndexFunc(r.Members, func(m report.Member) bool { return m.Member == e.Member })
	if i < 0 {
		return
	}
	switch counts := &r.Members[i].Counts; e.Action {
	case changeset.Create:
		counts.Create += n
	case changeset.Update:
		counts.Update += n
	case changeset.Replace:
		counts.Replace += n
	case changeset.Delete:
		counts.Delete += n
	default:
	}
}
