package lineage

// This file finds the commits that a branch has gone through.
//
// They are usually the first parents of its tip. But if the branch is merged into a pull request, and
// then fast-forwarded to it, the first parents are the pull request's own commits. Git does not say
// which parent the branch was at, so the records of chant decide.

import "cmp"

// Mark is the evidence that a branch was at a commit.
type Mark int64

// The marks, weakest first. Their weights are so far apart that no sum of weaker ones reaches a stronger one.
const (
	// MarkRecorded is a commit with a merge record.
	MarkRecorded Mark = 1 << (iota * 20)
	// MarkApplied is a commit with the record of an apply.
	MarkApplied
	// MarkDeployed is a commit whose code a root may have now.
	MarkDeployed
	// MarkEnd is the commit that the caller wants the mainline to reach.
	MarkEnd
)

// CommitRun is a chain of Len commits, which starts at Top and follows first parents.
type CommitRun struct {
	Top string
	Len int
}

// BranchRecords is what the ledger says about a branch.
type BranchRecords struct {
	Marks map[string]Mark
	// Timestamp returns when a marked commit was recorded. It is called only if no single path passes through every marked
	// commit.
	Timestamp func(commit string) string
}

// Mainline returns the path from tip through the most strongly marked commits, as runs of first parents, newest first.
// In a tie it takes the first parent. The path stops at the first commit that is not a key of parents, and below is
// that commit, or "".
func Mainline(tip string, parents map[string][]string, records BranchRecords) (runs []CommitRun, below string) {
	f := mainlineFinder{BranchRecords: records, parents: parents, best: make(map[string]*trail, len(parents))}
	at := tip
	turned := true
	for {
		own, inside := parents[at]
		if !inside {
			return runs, at
		}
		if turned {
			runs = append(runs, CommitRun{Top: at})
		}
		runs[len(runs)-1].Len++
		at = f.next(at)
		turned = len(own) > 0 && at != own[0]
	}
}

type mainlineFinder struct {
	BranchRecords

	parents map[string][]string
	best    map[string]*trail
}

// trail lists the marked commits of a path, newest first. Paths that meet share the rest of their trails.
type trail struct {
	commit string
	below  *trail
	length int
}

func (t *trail) len() int {
	if t == nil {
		return 0
	}
	return t.length
}

// next returns the parent that the path continues with, or "".
func (f mainlineFinder) next(commit string) (parent string) {
	for _, p := range f.parents[commit] {
		if parent == "" || f.compare(f.trailOf(p), f.trailOf(parent)) > 0 {
			parent = p
		}
	}
	return parent
}

// trailOf returns the trail of the best path from a commit.
func (f mainlineFinder) trailOf(commit string) *trail {
	t, found := f.best[commit]
	if found || commit == "" {
		return t
	}
	t = f.trailOf(f.next(commit))
	if f.Marks[commit] != 0 {
		t = &trail{commit: commit, below: t, length: t.len() + 1}
	}
	f.best[commit] = t
	return t
}

// compare orders two trails by the marked commits that they do not share. Both have such commits if a pull request
// brings back commits that a force push removed. The trail with the newer record then wins, however many marks the
// other has.
func (f mainlineFinder) compare(a, b *trail) int {
	var onlyA, onlyB evidence
	for a != b {
		if a.len() > b.len() {
			onlyA.add(a.commit, f.Marks[a.commit])
			a = a.below
		} else {
			onlyB.add(b.commit, f.Marks[b.commit])
			b = b.below
		}
	}
	bySum := cmp.Compare(onlyA.sum, onlyB.sum)
	mark := onlyA.strongest
	hasTimestamp := mark == MarkRecorded || mark == MarkApplied
	if mark != onlyB.strongest || !hasTimestamp {
		return bySum
	}
	return cmp.Or(cmp.Compare(f.Timestamp(onlyA.newest), f.Timestamp(onlyB.newest)), bySum)
}

type evidence struct {
	sum, strongest Mark
	// newest is the newest commit that has the strongest mark.
	newest string
}

func (e *evidence) add(commit string, mark Mark) {
	e.sum += mark
	if mark > e.strongest {
		e.strongest = mark
		e.newest = commit
	}
}
