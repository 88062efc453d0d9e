package history

import (
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Later is the input for finding the changes of an apply that newer commits undo.
type Later struct {
	Clone   *git.Clone
	Project Project
	Env     string
	Range   rootstate.Range
	// Line is the branch's mainline, newest first. Changes that were already undone at the commit Since do not count.
	Line  []git.Commit
	Since string
}

// Reverted returns a stop for each root that is about to apply a change which the branch's tip has reverted.
func (l Later) Reverted(ctx context.Context, roots []string) (rootstate.Stops, error) {
	stops := rootstate.Stops{}
	newer := repository.IndexOf(l.Line, l.Since)
	if newer <= 0 {
		return stops, nil
	}
	e := newEdits(l.Clone, l.Project, l.Env)
	for _, m := range l.Range.Merges {
		if i := repository.IndexOf(l.Line, m.Commit); m.Base == "" && i >= 0 { // it has no record
			m.Base = l.Line[i].Parent
		}
		undone := l.undoneFiles(ctx, e, m)
		for _, root := range roots {
			if m.Base == "" || l.Range.HasApplied(root, m.Commit) {
				continue
			}
			var files []string
			if len(undone) > 0 {
				files = lists.Among(undone, e.Files(ctx, m, root))
			}
			isIntact := func(i int) bool {
				at := l.Line[i].SHA
				if len(files) > 0 && len(e.Restored(ctx, m, at, files)) > 0 {
					return false
				}
				return !l.undoesSettings(ctx, e, m, root, at)
			}
			if isIntact(0) {
				continue
			}
			intact := sort.Search(newer, isIntact)
			stops[root] = record.Stop{Cause: record.Reverted, By: project.Short(l.Line[intact-1].SHA)}
		}
	}
	return stops, e.Err
}

// undoneFiles returns the files in which the newer commits have undone a merge's edit.
func (l Later) undoneFiles(ctx context.Context, e *edits, m record.Merge) []string {
	if m.Base == "" {
		return nil
	}
	tip := l.Line[0].SHA
	edited := e.Between(ctx, l.Since, tip)
	files := e.Restored(ctx, m, tip, lists.Among(e.Between(ctx, m.Base, m.Commit), edited))
	if len(files) == 0 {
		return nil
	}
	files = lists.Without(files, e.Restored(ctx, m, l.Since, files))
	before, err := l.Clone.ObjectIDs(ctx, l.Since, edited...)
	e.keepErr(err)
	after, err := l.Clone.ObjectIDs(ctx, tip, edited...)
	e.keepErr(err)
	contents := slices.Collect(maps.Values(after))
	moved := func(file string) bool { return after[file] == "" && slices.Contains(contents, before[file]) }
	return slices.DeleteFunc(files, moved)
}

// undoesSettings reports whether a newer commit restores a setting that a merge changed, or removes the root that it added.
func (l Later) undoesSettings(ctx context.Context, e *edits, m record.Merge, root, at string) bool {
	newer := record.Merge{Base: l.Since, Commit: at}
	if len(e.Declarations(ctx, newer)) == 0 || len(e.Declarations(ctx, m)) == 0 {
		return false
	}
	edit := e.Settings(ctx, m, l.Env, root)
	later := e.Settings(ctx, newer, l.Env, root)
	removed := edit.Before == nil && later.After == nil
	return removed || len(edit.RestoredBy(later)) > 0
}
