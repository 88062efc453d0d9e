package inventory

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// anyRoot stands for the roots of a merge that does not name them.
const anyRoot = ""

// checkpoint caches the newest merge of each root, up to a commit that is completely applied. Its keys are the roots'
// names at that commit. Older records no longer change, so a later read stops at the checkpoint.
type checkpoint struct {
	commit string
	merges map[string]Merge
}

// under returns the checkpoint's merges, with each root under the name that later renames gave it.
func (c checkpoint) under(later rootstate.Renames) map[string]Merge {
	merges := maps.Clone(c.merges)
	maps.DeleteFunc(merges, func(root string, _ Merge) bool { return later[root] != "" })
	for old, name := range later {
		if m, found := c.merges[old]; found {
			merges[name] = m
		}
	}
	return merges
}

// progress is what the ledger says about an environment.
type progress struct {
	Env
	snap *ledger.Snapshot
	view rootstate.Overview
	last checkpoint
	// recent has the merges after last by root, newest first.
	recent map[string][]Merge
	// renamed has the renames of roots in the recent merges.
	renamed rootstate.Renames
}

func (p *progress) prefix() string { return project.LedgerPrefix(p.Project) }

func (p *progress) age(commit string) int { return p.view.Age(commit) }

func (p *progress) read() (err error) {
	p.view.Env, err = repository.ReadEnv(p.snap, p.prefix(), p.Settings.Name)
	if err != nil {
		return err
	}
	return errors.Join(p.readRecent(p.view.Base()), p.readApplied())
}

// merge returns a commit with the roots whose inputs it changed. later has the renames of newer commits, and merge
// adds those of this one.
func (p *progress) merge(commit string, later rootstate.Renames) (_ Merge, roots []string, recorded bool, _ error) {
	m, err := repository.ReadMerge(p.snap, p.prefix(), p.Settings.Name, commit)
	if err != nil || m == nil {
		return Merge{Commit: commit, Unsure: true}, []string{anyRoot}, false, err
	}
	changed, known := rootstate.ChangedRoots(*m)
	readers, err := p.changedReaders(*m, later)
	if err != nil {
		return Merge{}, nil, false, err
	}
	for _, root := range lists.Union(changed, readers) {
		roots = append(roots, later.Of(root))
	}
	if !known {
		roots = []string{anyRoot}
	}
	later.AddEarlier(*m)
	merge := Merge{Commit: commit, Pull: *cmp.Or(m.PR, new(0)), Unsure: !known}
	return merge, roots, true, nil
}

// changedReaders returns the roots that a merge has changed through an output, or may still change. Its record also lists
// those whose changes its plan only inherited, and those that turned out to have none.
func (p *progress) changedReaders(m record.Merge, later rootstate.Renames) ([]string, error) {
	readers := lists.Without(rootstate.Readers(m), m.Changed)
	if len(readers) == 0 || m.PR == nil { // the records of runs name only pull requests
		return readers, nil
	}
	runs, err := p.runsWith(m.Commit)
	credits := credit.OfMerge(credit.Facts{Merge: m, Runs: runs})
	return slices.DeleteFunc(readers, func(root string) bool {
		passed := later.Of(root) == root && p.age(p.view.Reached(root)) <= p.age(m.Commit)
		return passed && len(runs) > 0 && credits.Of(root).Fate == credit.NotRun // the first releases recorded no runs
	}), err
}

// mayNotHaveChanged reports whether a root's applied merge is one of several that may have changed an output that it reads.
// So is one whose records cannot be read.
func (p *progress) mayNotHaveChanged(r Root) bool {
	if len(r.Reads) == 0 || r.Applied.Pull == 0 || p.age(r.Applied.Commit) == len(p.view.IDs) {
		return false
	}
	m, err := repository.ReadMerge(p.snap, p.prefix(), p.Settings.Name, r.Applied.Commit)
	if err != nil || m == nil || slices.Contains(m.Changed, r.Name) {
		return err != nil
	}
	runs, err := p.runsWith(m.Commit)
	return err != nil || credit.OfMerge(credit.Facts{Merge: *m, Runs: runs}).Of(r.Name).Unsure
}

// runsWith returns the runs of a commit and of the later ones, up to the first complete apply.
func (p *progress) runsWith(commit string) (all []record.Changes, _ error) {
	for _, later := range slices.Backward(p.view.IDs[:p.age(commit)+1]) {
		runs, runsErr := repository.ReadChanges(p.snap, p.prefix(), p.Settings.Name, later)
		apply, err := repository.ReadApply(p.snap, p.prefix(), p.Settings.Name, later)
		all = append(all, slices.DeleteFunc(runs, func(run record.Changes) bool { return run.Cause != "" && run.Cause != record.ForRelease })...)
		complete := apply != nil && len(apply.Behind) == 0
		if err := errors.Join(runsErr, err); err != nil || complete {
			return all, err
		}
	}
	return all, nil
}

// readRecent reads the merges after base. Without a base, it reads those that are recorded.
func (p *progress) readRecent(base string) error {
	p.recent = map[string][]Merge{}
	p.renamed = rootstate.Renames{}
	gap := 0
	for _, commit := range p.view.IDs[:p.age(base)] {
		m, roots, recorded, err := p.merge(commit, p.renamed)
		if err != nil {
			return err
		}
		if !recorded && p.age(base) == len(p.view.IDs) {
			if gap++; gap > repository.FirstContact {
				break
			}
			continue
		}
		if m.Unsure {
			p.view.Unsure = append(p.view.Unsure, commit)
		}
		for _, name := range roots {
			p.recent[name] = append(p.recent[name], m)
		}
	}
	return nil
}

// readApplied moves the checkpoint to the last complete apply.
func (p *progress) readApplied() error {
	merges, last, base := map[string]Merge{}, p.view.Commits().Commit, ""
	renamed := rootstate.Renames{}
	for _, commit := range p.view.IDs[p.age(last):] {
		if commit == p.last.commit {
			for name, m := range p.last.under(renamed) {
				merges[name] = cmp.Or(merges[name], m)
			}
			break
		}
		apply, applyErr := repository.ReadApply(p.snap, p.prefix(), p.Settings.Name, commit)
		m, roots, _, err := p.merge(commit, renamed)
		if err := errors.Join(applyErr, err); err != nil {
			return err
		}
		if apply != nil {
			base = apply.Base
		} else if commit == base { // chant applied nothing older
			break
		}
		for _, name := range roots {
			merges[name] = cmp.Or(merges[name], m)
		}
		if m.Unsure { // this merge may have reverted any older one
			break
		}
	}
	p.last = checkpoint{last, merges}
	return nil
}

// roots returns the declared roots and the removed ones that are stopped, sorted by name.
func (p *progress) roots() []Root {
	roots, removed := slices.Clone(p.Roots), maps.Clone(p.view.Holds.Stopped)
	for _, r := range roots {
		delete(removed, r.Name)
	}
	for name := range removed {
		roots = append(roots, Root{Name: name})
	}
	applied := p.last.under(p.renamed)
	pending := map[string][]Merge{}
	for i := range roots {
		r := &roots[i]
		at := p.age(p.view.Reached(r.Name))
		r.Applied = cmp.Or(applied[r.Name], applied[anyRoot])
		for _, m := range slices.Concat(p.recent[r.Name], p.recent[anyRoot]) {
			if age := p.age(m.Commit); age < at {
				r.Pending = append(r.Pending, m)
			} else if age < p.age(r.Applied.Commit) {
				r.Applied = m
			}
		}
		r.Applied.Unsure = r.Applied.Unsure || p.mayNotHaveChanged(*r)
		for _, upstream := range r.Needs {
			r.Pending = append(r.Pending, pending[upstream]...)
		}
		r.Pending = slices.DeleteFunc(r.Pending, func(m Merge) bool { return p.age(m.Commit) >= at })
		slices.SortFunc(r.Pending, func(a, b Merge) int { return p.age(a.Commit) - p.age(b.Commit) })
		r.Pending = slices.Compact(r.Pending)
		pending[r.Name] = r.Pending
	}
	slices.SortFunc(roots, func(a, b Root) int { return cmp.Compare(a.Name, b.Name) })
	return roots
}
