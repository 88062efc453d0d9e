package rootstate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Missing returns a commit that the environment has deployed, or tried to, and that is missing from the branch's
// history (line). It returns "" unless the branch was rewritten or reset.
func (e Env) Missing(line []string) string {
	commits := []string{e.Commits().Commit, e.Attempted()}
	commits = append(commits, slices.Sorted(maps.Values(e.Commits().Ahead))...)
	if r := e.States.Rewrite; r != nil {
		commits = append(commits, r.Commit)
	}
	for _, commit := range commits {
		if commit != "" && !slices.Contains(line, commit) {
			return commit
		}
	}
	return ""
}

// Restart makes the environment continue on a rewritten branch. It forgets the commits of the old history,
// which a clone may lack, and keeps freezes, holds and running steps.
func (e *Env) Restart(r record.Rewrite, line []string) {
	e.Applied = nil
	e.Attempt = nil
	e.First = &record.FirstRoots{Base: record.Base{Env: e.Name, Commit: r.Base}}
	e.Holds.Commit = ""
	e.Holds.Seen = nil
	e.Holds.Stopped = nil
	r.Version = record.Version
	e.States.Rewrite = &r
	e.States.Steps = nil
	for root, s := range e.States.Roots {
		e.States.Roots[root] = record.State{Lineage: s.Lineage, Resources: s.Resources}
	}
	for root, idle := range e.States.Idle {
		idle.Merges = slices.DeleteFunc(idle.Merges, func(m record.IdleMerge) bool { return !older(line, m.Commit, r.Commit) })
		e.States.Idle[root] = idle
	}
	maps.DeleteFunc(e.States.Idle, func(_ string, idle record.Idle) bool { return len(idle.Merges) == 0 })
}

// Unapproved returns the rewrite that needs an approval before anything applies, or nil.
func Unapproved(s *record.States) *record.Rewrite {
	if s == nil || s.Rewrite == nil || s.Rewrite.Approved {
		return nil
	}
	return s.Rewrite
}

// fenceRewrite returns an error for a commit from before the branch was rewritten, because it may be older than the
// deployed code.
func (e Env) fenceRewrite(commit string, line []string) error {
	r := e.States.Rewrite
	if r == nil || commit == r.Commit || older(line, r.Commit, commit) {
		return nil
	}
	return fmt.Errorf("%w: the branch was rewritten, and only %s or a later commit can apply", record.ErrOlder, project.Short(r.Commit))
}

// Abandoned returns the roots that had resources before a rewrite, and that are not among the present ones.
func Abandoned(s record.States, present []string) (roots []string) {
	for _, root := range slices.Sorted(maps.Keys(s.Roots)) {
		if s.Roots[root].Resources > 0 && !slices.Contains(present, root) {
			roots = append(roots, root)
		}
	}
	return roots
}
