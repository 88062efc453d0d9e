package applying

import (
	"errors"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// progress is how far a run is when it records its changes.
type progress int

const (
	starting progress = iota
	paused            // no step runs, and a later job continues it
	ended
)

// changesFiles returns the ledger files that list what the run is about to change or has changed.
func changesFiles(a *Apply, snap *ledger.Snapshot, at progress, now string) ([]ledger.File, error) {
	_, confirmed, confirmErr := confirmUnknown(a, snap)
	own, err := ownChangesFiles(a, snap, at, now)
	changedAt, timeErr := time.Parse(time.RFC3339Nano, now)
	last, lastErr := lastChangesFiles(a, snap, changedAt)
	return slices.Concat(confirmed, own, last), errors.Join(confirmErr, timeErr, lastErr, err)
}

func ownChangesFiles(a *Apply, snap *ledger.Snapshot, at progress, now string) ([]ledger.File, error) {
	c := record.Changes{Env: a.Policy.Env.Name, Commit: a.Commit, Timestamp: a.StartedAt, Cause: a.cause(), Ended: at == ended, Central: a.Policy.Env.Central}
	origins, err := a.records(snap).Origins(a.Merges)
	if err != nil || a.StartedAt == "" { // an older version started this run without recording changes
		return nil, err
	}
	earlier, err := EarlierRuns(snap, a)
	if err != nil {
		return nil, err
	}
	included := a.span()
	remaining := lineage.Remaining(included.Range, earlier)
	for _, p := range a.AllPasses() {
		for _, name := range p.State.Order {
			if outcome := outcomeOf(a, p.State.Members[name], at != starting); outcome != "" {
				own := origins.Only(func(m record.Merge) bool { return included.Affects(m, name, a.changes) })
				root := rootChanges(a, p, name, sources{own, remaining, earlier})
				root.Outcome = outcome
				c.Roots = append(c.Roots, root)
			}
		}
	}
	c.Notices = finishedNotices(a)
	file := ledger.File{Path: record.ChangesPath(a.Prefix, c.Env, c.Commit, a.Token)}
	stored, found, err := snap.Read(file.Path)
	before, _ := record.ParseChanges(stored) // a missing or invalid record is replaced
	stampEnds(c.Roots, before.Roots, now)
	file.Content = c.JSON()
	nothingToRecord := !found && len(c.Roots) == 0 && len(c.Notices) == 0
	if err != nil || nothingToRecord || slices.Equal(stored, file.Content) {
		return nil, err
	}
	return []ledger.File{file}, nil
}

// Changed returns the resources that this run has changed so far, without reading the ledger.
func Changed(a *Apply) changelog.Roots {
	included := a.span().Range
	all := changelog.Roots{}
	for _, p := range a.AllPasses() {
		for _, name := range p.State.Order {
			m := p.State.Members[name]
			outcome := outcomeOf(a, m, true)
			if outcome == "" {
				continue
			}
			root := record.RootChanges{Root: name, Outcome: outcome}
			if p.Set != nil && p.Set.Document != nil && p.Set.Members[name] != nil {
				root.Resources = rootChanges(a, p, name, sources{included: included}).Resources
			}
			for _, c := range changelog.RootsOf([]record.RootChanges{root}) {
				if len(c.Approvers) == 0 { // it has no resources
					c.Approvers = a.approversOf(p, name)
				}
				all = append(all, c)
			}
		}
	}
	return all
}

// cause returns why the apply runs, as the ledger names it, or "" for an ordinary apply of merges.
func (a *Apply) cause() string {
	switch {
	case a.Correction.repair() != nil && !a.Correction.Repair.Drift:
		return record.ForReplacement
	case a.Correction != nil:
		return record.ForDrift
	case a.Release != nil:
		return record.ForRelease
	}
	return ""
}

// outcomeOf converts a root's status for the ledger, and returns "" if the root changes nothing. Unless the run is
// idle, a pending root may start at any time, so its outcome is unknown.
func outcomeOf(a *Apply, m *run.MemberState, idle bool) record.Outcome {
	switch {
	case m.Status == run.Applied:
		return record.OutcomeApplied
	case m.Status == run.Failed && m.Started > 0 && !m.Moved:
		return record.OutcomeFailed
	case m.Status == run.Unknown, m.Status == run.Running, m.Status == run.Pending && !idle && a.Stops[m.Member].Cause == "":
		return record.OutcomeUnknown
	}
	return ""
}

// sources is what says which pull requests a change is from.
type sources struct {
	origins  lineage.Origins
	included rootstate.Range
	// earlier are the runs at the older commits of the range.
	earlier []record.Changes
}

func (s sources) pullsOf(e changeset.Entry) []int {
	pulls, listed := lineage.Pulls(s.included, report.PartOf(e))
	if !listed { // the merges do not list their own changes, so compare their approved plans
		return s.origins.Pulls(e)
	}
	return append(pulls, lineage.Fixes(s.included, s.earlier, report.PartOf(e))...)
}

// rootChanges returns the record of a root's plan in a pass, without its outcome.
func rootChanges(a *Apply, p *Pass, member string, from sources) record.RootChanges {
	root := approvedRoot(a, p, member)
	root.Resources = resourceChanges(a, p, member, from)
	executor.ResultsOf(p.State.Members[member]).AddTo(root.Resources)
	if a.Correction != nil { // it is from no merge
		return root
	}
	merges := credit.ByPull(a.Merges)
	for i, c := range root.Resources {
		root.Resources[i].Approvers = credit.ApproversOf(merges, root, c)
	}
	return root
}

func resourceChanges(a *Apply, p *Pass, member string, from sources) (all []record.ResourceChange) {
	add := func(c record.ResourceChange, e changeset.Entry) {
		c.Pulls = from.pullsOf(e)
		c.Approvers = approversOfResource(a, p, member, from.origins.Omitting(member, e.Address))
		if r := a.Correction.repair(); r != nil && r.PR > 0 {
			c.Pulls = []int{r.PR}
		}
		all = append(all, c)
	}
	for _, m := range p.Set.Members[member].Planned.Details.Moved {
		add(record.ResourceChange{Address: redact.Text(m.To), Action: record.ActionMove, From: redact.Text(m.From)}, changeset.Entry{Member: member, Address: m.To})
	}
	for _, e := range p.Set.Document.EntriesOf(member) {
		for _, c := range ChangesOf(e) {
			if stored := p.Set.Members[member].Planned.Stored; stored != nil && e.Deposed == "" {
				c.Created = stored.Created[e.Address]
			}
			add(c, e)
		}
	}
	return all
}

// ChangesOf returns what an entry does to its resource: an import, another action, both or nothing.
func ChangesOf(e changeset.Entry) (all []record.ResourceChange) {
	c := record.ResourceChange{Address: redact.Text(e.Address), Deposed: e.Deposed, Action: record.ActionImport}
	if e.Importing {
		all = append(all, c)
	}
	c.Action = string(e.Action)
	if e.Action == changeset.NoOp || e.Action == changeset.Read {
		return all
	}
	if e.Action == changeset.Update || e.Action == changeset.Replace {
		for _, attribute := range e.Attributes {
			c.Attributes = append(c.Attributes, redact.Text(attribute.Path))
		}
	}
	return append(all, c)
}

// changes reports whether the main plan has changes for a root.
func (a *Apply) changes(member string) bool {
	planned := a.Set.Members[member]
	return planned != nil && !planned.Planned.NoChanges
}
