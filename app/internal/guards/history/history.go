// Package history reads the history of roots from git and the ledger: the merges that each root has yet to apply,
// with their inputs, authors and approvals. It writes nothing. Packages cover and rootstate decide from what it reads.
//
// It uses these terms:
//
//   - The ledger is the git branch where chant keeps its records of approvals, merges and applies.
//   - A line is a branch's commits, newest first, or else one record of a gate file.
//   - A gate is a point where a run waits for an approval. Its op names the pull request or commit.
//   - A member is one root or step in a plan.
//   - A position is an index into the unapplied merges, newest first.
//   - An idle merge left a root's plan empty, so the root moved past it without running its code.
//   - A ballot is an approval that may count towards a quorum. Once it is found valid, it is a vote.
//   - An earlier environment must apply a merge before this one does.
package history

import (
	"errors"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Records reads the history of one environment from a snapshot of the ledger.
type Records struct {
	snap        *ledger.Snapshot
	prefix, env string
}

// In returns the records of an environment. prefix is the workspace project's directory on the ledger.
func In(snap *ledger.Snapshot, prefix, env string) Records {
	return Records{snap: snap, prefix: prefix, env: env}
}

// other returns the records of another environment of the project.
func (r Records) other(env string) Records { return In(r.snap, r.prefix, env) }

func (r Records) projectName() string { return project.ProjectOfPrefix(r.prefix) }

func (r Records) merge(commit string) (*record.Merge, error) {
	return repository.ReadMerge(r.snap, r.prefix, r.env, commit)
}

func (r Records) lines(op string) ([]gate.Record, error) {
	return guards.GateLines(r.snap, r.prefix, op)
}

// Unreadable is a file of the ledger that could not be read.
type Unreadable struct {
	Path string
	Err  error
}

// Merges returns the records of those commits that have one. It reads on after an error, so that an audit can list them all.
func (r Records) Merges(commits []string) (merges []record.Merge, unreadable []Unreadable) {
	for _, commit := range commits {
		m, err := r.merge(commit)
		if err != nil {
			unreadable = append(unreadable, Unreadable{Path: record.MergePath(r.prefix, r.env, commit), Err: err})
		} else if m != nil {
			merges = append(merges, *m)
		}
	}
	return merges, unreadable
}

// Landings reads the records of a mainline, newest first, and groups its commits.
func (r Records) Landings(line []git.Commit) ([]lineage.Landing, error) {
	commits := make([]lineage.Commit, len(line))
	for i, c := range line {
		m, mergeErr := r.merge(c.SHA)
		applied, err := repository.ReadApply(r.snap, r.prefix, r.env, c.SHA)
		if err := errors.Join(mergeErr, err); err != nil {
			return nil, err
		}
		commits[i] = lineage.Commit{ID: c.SHA, Parent: c.Parent, Merge: m, Apply: applied}
	}
	return lineage.Landings(commits), nil
}

// RecordedFrom returns the parent of the oldest recorded merge, or nil. The first apply must
// include merges from before the first green commit.
func (r Records) RecordedFrom(line []git.Commit) (*record.FirstRoots, error) {
	var first *record.FirstRoots
	since := 0
	for _, c := range line {
		_, found, err := r.snap.Read(record.MergePath(r.prefix, r.env, c.SHA))
		if err != nil {
			return nil, err
		}
		since++
		if found {
			first = &record.FirstRoots{Base: record.Base{Env: r.env, Commit: c.Parent}}
			since = 0
		}
		if since > repository.FirstContact { // a long stretch without records predates chant
			break
		}
	}
	return first, nil
}

// Deployed returns the commits that the roots have applied. Before the first apply, it uses the commit where the merge
// records start.
func (r Records) Deployed(line []git.Commit) (rootstate.Env, error) {
	env, err := repository.ReadDeployed(r.snap, r.prefix, r.env)
	if err == nil && env.Base() == "" {
		env.First, err = r.RecordedFrom(line)
	}
	return env, err
}
