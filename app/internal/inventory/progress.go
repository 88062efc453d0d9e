package inventory

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// line is a branch's first-parent commits, newest first.
type line struct {
	commits []string
	index   map[string]int
}

func newLine(commits []string) line {
	l := line{commits, make(map[string]int, len(commits))}
	for i, c := range commits {
		l.index[c] = i
	}
	return l
}

// age counts the commits after one. A commit that is not on the branch is older than all.
func (l line) age(commit string) int {
	if i, found := l.index[commit]; found {
		return i
	}
	return len(l.commits)
}

// anyRoot stands for the roots of a merge that does not name them.
const anyRoot = ""

// checkpoint has each root's newest merge up to a completely applied commit. Those records no
// longer change, so a later read stops there.
type checkpoint struct {
	commit string
	merges map[string]Merge
}

// progress is what the ledger says about an environment.
type progress struct {
	Env
	line

	snap  *ledger.Snapshot
	green string // the newest green commit
	run   Run

	applied record.Roots
	holds   record.Holds
	states  record.States
	last    checkpoint
	// recent has the merges after last by root, newest first.
	recent map[string][]Merge
}

func (p *progress) prefix() string { return project.LedgerPrefix(p.Member) }

func (p *progress) read() error {
	var rootsErr, holdsErr, statesErr error
	env := p.Settings.Name
	p.applied, rootsErr = repository.ReadRoots(p.snap, p.prefix(), env)
	p.holds, holdsErr = repository.ReadHolds(p.snap, p.prefix(), env)
	p.states, statesErr = repository.ReadStates(p.snap, p.prefix(), env)
	first, err := repository.ReadBase(p.snap, p.prefix(), env)
	if err := errors.Join(rootsErr, holdsErr, statesErr, err); err != nil {
		return err
	}
	return errors.Join(p.readRecent(cmp.Or(p.applied.Commit, cmp.Or(first, &record.Base{}).Commit)), p.readApplied())
}

// merge returns a commit with the roots that it changed.
func (p *progress) merge(commit string) (_ Merge, roots []string, recorded bool, _ error) {
	m, err := repository.ReadMerge(p.snap, p.prefix(), p.Settings.Name, commit)
	if err != nil || m == nil {
		return Merge{Commit: commit, Unsure: true}, []string{anyRoot}, false, err
	}
	merge := Merge{Commit: commit, Pull: *cmp.Or(m.PR, new(0))}
	switch {
	case len(m.Changed) > 0 || m.PartOf != "" || m.Status == string(report.Nothing):
		roots = m.Changed
	case len(m.Sources) > 0: // an earlier release wrote it
		roots = slices.Collect(maps.Keys(m.Sources))
	default:
		merge.Unsure, roots = true, []string{anyRoot}
	}
	return merge, roots, true, nil
}

// readRecent reads the merges after base. Without a base, it reads those that are recorded.
func (p *progress) readRecent(base string) error {
	p.recent = map[string][]Merge{}
	gap := 0
	for _, commit := range p.commits[:p.age(base)] {
		m, roots, recorded, err := p.merge(commit)
		if err != nil {
			return err
		}
		if !recorded && p.age(base) == len(p.commits) {
			if gap++; gap > recording.FirstContact {
				break
			}
			continue
		}
		for _, name := range roots {
			p.recent[name] = append(p.recent[name], m)
		}
	}
	return nil
}

// readApplied moves the checkpoint to the last complete apply.
func (p *progress) readApplied() error {
	merges, base := map[string]Merge{}, ""
	for _, commit := range p.commits[p.age(p.applied.Commit):] {
		if commit == p.last.commit {
			for name, m := range p.last.merges {
				merges[name] = cmp.Or(merges[name], m)
			}
			break
		}
		apply, applyErr := repository.ReadApply(p.snap, p.prefix(), p.Settings.Name, commit)
		m, roots, _, err := p.merge(commit)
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
		if m.Unsure { // it may have reverted any older merge
			break
		}
	}
	p.last = checkpoint{p.applied.Commit, merges}
	return nil
}

// commitOf returns the newest commit that a root is up to date with. An environment that applies
// as a whole does not advance after a failure, although some of its roots have.
func (p *progress) commitOf(name string) string {
	at, further := p.applied.At(name), ""
	stop, stopped := p.holds.Stopped[name]
	// An apply that plans nothing repeats the stops of the one before it.
	unplanned := p.run.Status == string(report.PlanFailed) || slices.ContainsFunc(p.recent[anyRoot], func(m Merge) bool { return m.Commit == p.holds.Commit })
	switch started := p.states.Roots[name].Started; {
	case p.Settings.ByRoot || len(p.holds.Stopped) == 0:
	case !stopped && !unplanned:
		further = p.holds.Commit
	case stop.Started == "" && p.age(started) >= p.age(p.holds.Commit):
		further = started
	}
	if p.age(further) < p.age(at) {
		return further
	}
	return at
}

// roots returns the declared roots and the removed ones that are stopped, sorted by name.
func (p *progress) roots() []Root {
	roots, removed := slices.Clone(p.Roots), maps.Clone(p.holds.Stopped)
	for _, r := range roots {
		delete(removed, r.Name)
	}
	for name := range removed {
		roots = append(roots, Root{Name: name})
	}
	pending, blocker := map[string][]Merge{}, p.blocker()
	for i := range roots {
		r := &roots[i]
		at := p.age(p.commitOf(r.Name))
		r.Applied = cmp.Or(p.last.merges[r.Name], p.last.merges[anyRoot])
		for _, m := range slices.Concat(p.recent[r.Name], p.recent[anyRoot]) {
			if age := p.age(m.Commit); age < at {
				r.Pending = append(r.Pending, m)
			} else if age < p.age(r.Applied.Commit) {
				r.Applied = m
			}
		}
		for _, upstream := range r.Needs {
			r.Pending = append(r.Pending, pending[upstream]...)
		}
		r.Pending = slices.DeleteFunc(r.Pending, func(m Merge) bool { return p.age(m.Commit) >= at })
		slices.SortFunc(r.Pending, func(a, b Merge) int { return p.age(a.Commit) - p.age(b.Commit) })
		r.Pending = slices.Compact(r.Pending)
		pending[r.Name] = r.Pending
		r.State, r.Reason = p.state(*r, blocker)
	}
	slices.SortFunc(roots, func(a, b Root) int { return cmp.Compare(a.Name, b.Name) })
	return roots
}
