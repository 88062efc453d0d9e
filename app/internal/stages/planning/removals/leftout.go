package removals

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// LeftOutByFiles is like LeftOut, for a merge whose approved plan is not stored. It finds the roots from the changed
// files, and names a new root by its directory.
func LeftOutByFiles(ctx context.Context, s *scoping.Scope, m record.Merge, since string) ([]string, error) {
	before, err := s.Scanner.AtIfChanged(ctx, since, s.IsDeclaration)
	if before == nil {
		return nil, err
	}
	files, err := s.Client.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return nil, err
	}
	touched := slices.DeleteFunc(s.DroppedSince(before), func(name string) bool {
		return !before.Roots[name].Inputs.Touched(files) || !s.Env.Deploys(before.ComponentOf(name))
	})
	left, err := LeftOut(ctx, s, m, since, touched)
	if err != nil || !before.Project.HasRootRules() || slices.ContainsFunc(files, project.IsDeclaration) { // it may also exclude its new directories
		return left, err
	}
	known := before.AccountsFor()
	used := s.UsedDirs()
	added, err := s.DeployableDirs(files, func(dir string) bool { return used[dir] || known(dir) })
	return append(left, added...), err
}

// LeftOut returns those of roots that a merge changes, and that an edit of the root rules has dropped after the commit
// since. Their changes will never be applied.
func LeftOut(ctx context.Context, s *scoping.Scope, m record.Merge, since string, roots []string) (left []string, _ error) {
	roots = lists.Without(roots, slices.Collect(maps.Keys(s.Linked.Roots)))
	if len(roots) == 0 {
		return nil, nil
	}
	before, err := s.Scanner.AtIfChanged(ctx, since, s.IsDeclaration)
	if before == nil {
		return nil, err
	}
	files, err := s.Client.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return nil, err
	}
	isOwn := func(name string) bool { // skip roots that are in the merge's plan only because of earlier merges
		if !slices.Contains(roots, name) {
			return false
		}
		return slices.Contains(m.Changed, name) || before.Roots[name].Inputs.Touched(files) || slices.ContainsFunc(files, before.IsDeclaration)
	}
	f := &finder{scope: s}
	dropped, err := f.droppedSince(ctx, since, isOwn)
	for _, t := range dropped {
		if t.left {
			left = append(left, t.names[0])
		}
	}
	added := lists.Without(roots, slices.Concat(m.Changed, slices.Collect(maps.Keys(before.Roots))))
	if err != nil || len(added) == 0 {
		return left, err
	}
	// The roots in added were never declared on the branch. They count as dropped only if no root uses their files.
	// Otherwise they were just renamed.
	used := s.UsedDirs()
	unused, err := s.DeployableDirs(files, func(dir string) bool { return used[dir] })
	if len(unused) > 0 {
		left = append(left, added...)
	}
	return left, err
}

// RefuseLeftOut refuses a merge that changes a root which the root rules no longer declare, unless the project excludes
// that root.
func (left *Left) RefuseLeftOut(ctx context.Context, s *scoping.Scope, m record.Merge) error {
	files, err := s.Client.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return err
	}
	dirs, err := s.UndeclaredDirs(left.WithDirs(files))
	if err != nil || len(dirs) == 0 {
		return err
	}
	return repository.Refusef("an edit of the rules has left out a root that %s changes: %s", rootstate.MergeName(m), s.UndeclaredMessage(dirs))
}

// WithDirs adds a file name for the directory of each root that an edit of the root rules has dropped. A search for
// undeclared roots among changed files then finds those too.
func (left *Left) WithDirs(files []string) []string {
	for _, dir := range left.dirs {
		files = append(files, path.Join(dir, "main.tf"), path.Join(dir, tfscan.StackFile))
	}
	return files
}
