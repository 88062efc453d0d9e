package rootstate

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// BaseOf returns the commit that an apply is compared with, which is the last applied one. Before the
// first apply, it is the oldest base that the ledger or the caller names, so that no unapplied change
// is lost. Failing that, it is the previous green commit, or else the parent.
func (e Env) BaseOf(commit, given string, line []string, green map[string]bool) string {
	if e.Applied != nil {
		return e.Applied.Commit
	}
	named := []string{given, e.Base()}
	if e.Attempt != nil {
		named = append(named, e.Attempt.Base)
	}
	var oldest, previousGreen, parent string
	for _, c := range line[slices.Index(line, commit)+1:] {
		parent = cmp.Or(parent, c)
		if green[c] {
			previousGreen = cmp.Or(previousGreen, c)
		}
		if slices.Contains(named, c) {
			oldest = c
		}
	}
	return cmp.Or(oldest, given, previousGreen, parent)
}

// SetBase records the base of the first apply, unless an older one is recorded. Without it, the next
// green commit would be compared with one that may never have applied.
func (e *Env) SetBase(base string, line []string) {
	if e.Applied == nil && !older(line, e.Base(), base) {
		e.First = &record.FirstRoots{Base: record.Base{Env: e.Name, Commit: base}, Ahead: e.Commits().Ahead}
	}
}
