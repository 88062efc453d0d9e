// Package mainline finds the commits that a branch has gone through.
//
// They are usually the first parents of its tip. But if the branch is merged into a pull request, and
// then fast-forwarded to it, the first parents are the pull request's own commits. Git does not say
// which parent the branch was at, so the records of chant decide.
package mainline

// Mark is the evidence that a branch was at a commit.
type Mark int64

// The marks. Any number of weaker ones counts for less than a stronger one.
const (
	// Recorded is a commit with a merge record.
	Recorded Mark = 1 << (iota * 20)
	// Applied is a commit with the record of an apply.
	Applied
	// Deployed is a commit whose code a root may have now.
	Deployed
	// End is the commit that the caller wants the line to reach.
	End
)

// Run is a commit and the first parents below it, Len commits in all.
type Run struct {
	Top string
	Len int
}

// Find returns the path from tip that passes the most evidence, as runs of first parents, newest first.
// Where paths are equal, it takes the first parent. The path ends above a commit that parents lacks,
// and below is that commit, or "".
func Find(tip string, parents map[string][]string, marks map[string]Mark) (runs []Run, below string) {
	f := finder{parents: parents, marks: marks, best: make(map[string]Mark, len(parents))}
	at, turned := tip, true
	for {
		own, inside := parents[at]
		if !inside {
			return runs, at
		}
		if turned {
			runs = append(runs, Run{Top: at})
		}
		runs[len(runs)-1].Len++
		at = f.next(at)
		turned = len(own) > 0 && at != own[0]
	}
}

type finder struct {
	parents map[string][]string
	marks   map[string]Mark
	best    map[string]Mark
}

// next returns the parent that the path continues with, or "".
func (f finder) next(commit string) (parent string) {
	for _, p := range f.parents[commit] {
		if parent == "" || f.evidence(p) > f.evidence(parent) {
			parent = p
		}
	}
	return parent
}

// evidence sums the marks on the best path from a commit.
func (f finder) evidence(commit string) Mark {
	sum, found := f.best[commit]
	if found || commit == "" {
		return sum
	}
	sum = f.marks[commit] + f.evidence(f.next(commit))
	f.best[commit] = sum
	return sum
}
