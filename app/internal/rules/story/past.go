package story

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Past is what the ledger says about a merged pull request.
type Past struct {
	Merge record.Merge
	// Later are the merges after it. Runs are the applies of its commit and of theirs, oldest first.
	Later []record.Merge
	Runs  []record.Changes
}

// Fate is what has become of a change that no plan has any more.
type Fate string

// The fates.
const (
	Applied    Fate = "applied"
	Superseded Fate = "superseded"
	// Uncertain is for a change whose apply failed, in a root that a later merge has edited.
	Uncertain Fate = "applied by a failed run, or superseded"
)

// Settled is a change with its fate. Its entry has no attributes.
type Settled struct {
	changeset.Entry

	Fate Fate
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

// settled returns the merge's own changes that are no longer pending, sorted.
func (p Past) settled(pending func(Part) bool) []Settled {
	all := map[Part]Settled{}
	for root, own := range p.Merge.Own {
		for name, effect := range own {
			action, _, _ := strings.Cut(effect, " ")
			if part := (Part{Root: root, Name: name}); effect != record.Undone && action != string(changeset.Read) && !pending(part) && p.editedSince(p.Merge.Commit, root) {
				all[part] = Settled{changeset.Entry{Member: root, Address: name, Action: changeset.Action(action)}, Superseded}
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
		e := changeset.Entry{Member: root.Root, Address: c.Address, Deposed: c.Deposed, Action: changeset.Action(c.Action)}
		part, fate := report.PartOf(e), Applied
		switch {
		case !p.isOwn(c) || c.From != "":
			continue
		case all[part].Fate == Applied && !all[part].Importing: // a later run has it for another merge
			continue
		case root.Outcome == record.OutcomeApplied:
		case pending(part):
			continue
		case p.editedSince(commit, root.Root):
			fate = Uncertain
		}
		if e.Importing = all[part].Importing; c.Action == "import" {
			e.Action, e.Importing = changeset.NoOp, true
		}
		all[part] = Settled{e, fate}
	}
}

// approvers returns who approved the merge's applied changes. The approvers of a later pull request, whose
// plan only inherited them, are named only if this one had none.
func (p Past) approvers() (who []string) {
	for _, run := range p.Runs {
		for _, root := range run.Roots {
			_, _, ofPull := project.PullOf(root.Op)
			for _, c := range root.Resources {
				switch {
				case !p.isOwn(c):
				case ofPull && p.Merge.Approved != nil:
					who = lists.Union(who, p.Merge.Approval.ApprovedBy)
				case ofPull && len(lists.Without(c.Approvers, p.Merge.Authors)) > 0: // its authors approved the other one
					who = lists.Union(who, lists.Without(c.Approvers, p.Merge.Authors))
				default:
					who = lists.Union(who, c.Approvers)
				}
			}
		}
	}
	return who
}

// Result returns the story of a merge that an apply at a commit has finished, from the ledger alone.
func (p Past) Result(commit string) Story {
	r := report.Report{Stage: report.Apply, Env: p.Merge.Env, Member: p.Merge.Member, Head: commit, ChangeSet: &changeset.Document{}}
	return p.finish(r, false)
}

// finish completes the report of a merge's own changes with those of earlier runs. ran reports that the
// report's run applied one of its roots.
func (p Past) finish(r report.Report, ran bool) Story {
	s := Story{Finished: true}
	shown := map[Part]bool{}
	for _, e := range r.ChangeSet.Entries {
		shown[report.PartOf(e)] = changing(e)
	}
	for _, c := range p.settled(func(Part) bool { return false }) {
		switch {
		case shown[report.PartOf(c.Entry)]:
		case c.Fate == Applied:
			r, ran = withApplied(r, c.Entry), true
		default:
			s.Settled, ran = append(s.Settled, c), ran || c.Fate == Uncertain
		}
	}
	if r.Status = report.Nothing; ran || slices.ContainsFunc(p.Merge.Changed, func(root string) bool { return p.finishedAt(root) != "" }) {
		r.Status = report.Applied
	}
	if who := p.approvers(); len(who) > 0 {
		r.Approval.ApprovedBy = who
	}
	s.Report = r
	return s
}

// withApplied adds a change to a report whose members and change set are not shared.
func withApplied(r report.Report, e changeset.Entry) report.Report {
	r.ChangeSet.Entries = append(r.ChangeSet.Entries, e)
	i := slices.IndexFunc(r.Members, func(m report.Member) bool { return m.Member == e.Member })
	if i < 0 {
		i, r.Members = len(r.Members), append(r.Members, report.Member{Member: e.Member, Status: report.MemberApplied})
	}
	if r.Green != nil { // that it had nothing left is not its result
		r.Green.Cover = slices.DeleteFunc(r.Green.Cover, func(c report.Cover) bool { return c.Member == e.Member && c.Status == report.NothingDue })
	}
	switch counts := &r.Members[i].Counts; e.Action {
	case changeset.Create:
		counts.Create++
	case changeset.Update:
		counts.Update++
	case changeset.Replace:
		counts.Replace++
	case changeset.Delete:
		counts.Delete++
	default:
	}
	return r
}
