package removals

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// droppedWithFiles reports whether a root that is no longer declared still has its files. An edit of the root rules has then
// dropped it, or it has become a module. Neither means that its resources should be destroyed.
func droppedWithFiles(ctx context.Context, clone *git.Clone, before, after *scanning.Scan, name string) (bool, error) {
	parse := func(file string) (*project.Node, error) {
		text, found, err := clone.ReadFile(ctx, after.Checkout.Commit, file)
		if err != nil || !found {
			return nil, err
		}
		return declare.ParseList(text, file)
	}
	if !after.Project.RulesDropped(before.Project, name) || before.Project.LostItem(name, parse) {
		return false, nil
	}
	paths := []string{before.HomeOf(name)}
	if unit := before.UnitOf(name); unit == nil || unit.Stack == nil {
		paths = lists.Union(paths, []string{scanning.AnchorOf(before.Project, before.Project.Roots[name])})
	}
	found, err := clone.ObjectIDs(ctx, after.Checkout.Commit, paths...)
	if err != nil || len(found) == len(paths) {
		return err == nil, err
	}
	then, err := clone.ObjectIDs(ctx, before.Checkout.Commit, paths...)
	return len(then) < len(paths), err // a path that git does not list is in a submodule
}

// whyLeft returns why a root that a root rule no longer declares is not destroyed, or "" if it is.
func (f *finder) whyLeft(ctx context.Context, t trail) (string, error) {
	const stays = "so its resources and its state stay in place; to destroy them, declare it again, and delete its files once that has applied"
	if user := f.scope.Project.ModuleUser(t.last.HomeOf(t.name)); t.left && user != "" {
		return fmt.Sprintf("root %s has no backend and %s uses it as a module, %s", t.name, user, stays), nil
	}
	if t.left {
		f.left.dirs = append(f.left.dirs, t.last.HomeOf(t.name))
		return fmt.Sprintf("root %s was dropped by an edit of the rules and not by deleting its files, %s", t.name, stays), nil
	}
	dir, err := f.movedOutOfRules(ctx, t.last, t.name)
	if dir == "" {
		return "", err
	}
	return fmt.Sprintf("root %s has moved with its state to %s, where no root is declared, %s", t.name, dir, stays), err
}

// movedOutOfRules returns the new directory to which a root has moved with its state, if no root rule matches there.
// Otherwise it returns "".
func (f *finder) movedOutOfRules(ctx context.Context, before *scanning.Scan, name string) (string, error) {
	state := before.Roots[name].State
	req := *before.Requests[name]
	now := f.scope
	if req.Root.Origin.Rule == "" || !state.Resolved() || state.InCheckout() {
		return "", nil
	}
	files, err := f.scope.Client.Clone.ChangedFiles(ctx, before.Checkout.Commit, f.scope.Checkout.Commit)
	if err != nil {
		return "", err
	}
	changed := map[string]bool{}
	used := now.UsedDirs()
	for _, file := range files {
		isCode := tfscan.IsConfig(file) || path.Base(file) == "terragrunt.hcl"
		if dir := path.Dir(file); isCode && !used[dir] {
			changed[dir] = true
		}
	}
	dirs := slices.Sorted(maps.Keys(changed))
	old, err := f.scope.Client.Clone.ObjectIDs(ctx, before.Checkout.Commit, dirs...)
	for i := 0; i < len(dirs) && err == nil; i++ {
		var there *tfscan.Root
		req.ProjectDir = "."
		req.Root.Dir = dirs[i]
		if there, err = now.Tree.Scan(req); err == nil && old[dirs[i]] == "" && there.State == state {
			return dirs[i], nil
		}
	}
	return "", err
}
