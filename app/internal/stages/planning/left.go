package planning

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// leftByRules reports whether a root of before that after lacks still has its files, and was dropped by an edit of the
// rules or by becoming a module.
func (in PlanInput) leftByRules(ctx context.Context, before, after *scanned, name string) (bool, error) {
	clone := in.Site.Clone
	parse := func(file string) (*project.Node, error) {
		text, found, err := clone.ReadFile(ctx, after.checkout.Commit, file)
		if err != nil || !found {
			return nil, err
		}
		return declare.ParseList(text, file)
	}
	if !after.project.RulesDropped(before.project, name) || before.project.LostItem(name, parse) {
		return false, nil
	}
	paths := []string{before.homeOf(name)}
	if unit := before.unitOf(name); unit == nil || unit.Stack == nil {
		paths = lists.Union(paths, []string{anchorOf(before.project, before.project.Roots[name])})
	}
	found, err := clone.ObjectIDs(ctx, after.checkout.Commit, paths...)
	if err != nil || len(found) == len(paths) {
		return err == nil, err
	}
	then, err := clone.ObjectIDs(ctx, before.checkout.Commit, paths...)
	return len(then) < len(paths), err // git does not list what is in a submodule
}

// homeOf returns a root's directory, or that of the stack that generates it.
func (s *scanned) homeOf(name string) string {
	if unit := s.unitOf(name); unit != nil && unit.Stack != nil {
		return unit.Stack.Dir
	}
	return path.Join(s.project.Dir, s.project.Roots[name].Dir)
}

// whyLeft says why a removed root of a rule is not destroyed, or returns "".
func (in PlanInput) whyLeft(ctx context.Context, t trail) (string, error) {
	const stays = "so its resources and its state stay in place; to destroy them, declare it again, and delete its files once that has applied"
	if user := in.scope.project.ModuleUser(t.last.homeOf(t.name)); t.left && user != "" {
		return fmt.Sprintf("root %s has no backend and %s uses it as a module, %s", t.name, user, stays), nil
	}
	if t.left {
		in.scope.leftDirs = append(in.scope.leftDirs, t.last.homeOf(t.name))
		return fmt.Sprintf("root %s was dropped by an edit of the rules and not by deleting its files, %s", t.name, stays), nil
	}
	dir, err := in.movedOutOfRules(ctx, t.last, t.name)
	if dir == "" {
		return "", err
	}
	return fmt.Sprintf("root %s has moved with its state to %s, where no root is declared, %s", t.name, dir, stays), err
}

// movedOutOfRules returns a new directory that has the state of a rule's former root, or "".
func (in PlanInput) movedOutOfRules(ctx context.Context, before *scanned, name string) (string, error) {
	state, req, now := before.roots[name].State, *before.requests[name], in.scope
	if req.Root.Origin.Rule == "" || !state.Resolved() || state.InCheckout() {
		return "", nil
	}
	files, err := in.Site.Clone.ChangedFiles(ctx, before.checkout.Commit, in.Checkout.Commit)
	if err != nil {
		return "", err
	}
	changed, used := map[string]bool{}, now.usedDirs()
	for _, file := range files {
		if dir := path.Dir(file); !used[dir] && (tfscan.IsConfig(file) || path.Base(file) == "terragrunt.hcl") {
			changed[dir] = true
		}
	}
	dirs := slices.Sorted(maps.Keys(changed))
	old, err := in.Site.Clone.ObjectIDs(ctx, before.checkout.Commit, dirs...)
	for i := 0; i < len(dirs) && err == nil; i++ {
		var there *tfscan.Root
		req.ProjectDir, req.Root.Dir = ".", dirs[i]
		if there, err = now.tree.Scan(req); err == nil && old[dirs[i]] == "" && there.State == state {
			return dirs[i], nil
		}
	}
	return "", err
}
