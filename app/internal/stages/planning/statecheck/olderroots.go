package statecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

// olderRootNotices warns about the roots whose code is older than their declaration. Their states are empty, so another
// tool has probably applied them to another state.
func olderRootNotices(ctx context.Context, s *scoping.Scope, roots []string) (notices []string, err error) {
	if s.Onto == "" {
		return nil, nil
	}
	a := &ageReader{scope: s, roots: roots, edits: map[string][]git.Commit{}, checkedOut: map[string]map[string]bool{}}
	var older []string
	for _, name := range slices.Sorted(slices.Values(roots)) {
		if is, err := a.isOlder(ctx, name); err != nil {
			return nil, err
		} else if is {
			older = append(older, name)
		}
	}
	const perNotice = 5 // a pull request comment shortens long notices
	for names := range slices.Chunk(older, perNotice) {
		subject := fmt.Sprintf("root %s is older than its declaration, and its state is empty", names[0])
		if len(names) > 1 {
			subject = fmt.Sprintf("roots %s are older than their declaration, and their states are empty", strings.Join(names, ", "))
		}
		notices = append(notices, subject+". If this code is deployed already, this plan creates a second copy; check the workspace, the backend settings and the credentials")
	}
	return notices, nil
}

// ageReader finds out from git whether the code of a pull request's roots is older than their declaration.
type ageReader struct {
	scope *scoping.Scope

	roots      []string
	edits      map[string][]git.Commit    // by file, newest first
	checkedOut map[string]map[string]bool // by commit, the roots whose code it has
}

// isOlder reports whether a root was declared for code that already existed.
func (a *ageReader) isOlder(ctx context.Context, name string) (bool, error) {
	if had, err := a.hasCode(ctx, a.scope.Onto, name); err != nil || !had {
		return false, err
	}
	edit, found, err := a.declaringEdit(ctx, name)
	if err != nil || !found {
		return false, err
	}
	if had, err := a.hasCode(ctx, edit.Parent, name); err != nil || !had {
		return false, err
	}
	isNew, err := a.isNewVariant(ctx, edit.Parent, name)
	return !isNew, err
}

// declaringEdit returns the commit that added a root to the declaration. There is none if an existing root rule matched
// the root by itself.
func (a *ageReader) declaringEdit(ctx context.Context, name string) (_ git.Commit, found bool, err error) {
	edits, err := a.editsOf(ctx, a.scope.Linked.Roots[name].File)
	if err != nil {
		return git.Commit{}, false, err
	}
	declares := func(commit string) bool {
		at, scanErr := a.scanWith(ctx, commit, name)
		err = cmp.Or(err, scanErr)
		return at != nil && at.HasRoot(name, a.scope.StateOf(name))
	}
	i := 0
	if len(edits) > 0 && declares(edits[0].Parent) { // a binary search, because each call can cost a checkout
		i = sort.Search(len(edits), func(i int) bool { return !declares(edits[i].Parent) })
	}
	if i == len(edits) || !declares(edits[i].SHA) {
		return git.Commit{}, false, err
	}
	return edits[i], true, err
}

// editsOf returns the commits that edit a file, newest first. The whole pull request counts as one commit.
func (a *ageReader) editsOf(ctx context.Context, file string) ([]git.Commit, error) {
	if edits, known := a.edits[file]; known {
		return edits, nil
	}
	clone := a.scope.Client.Clone
	edits, err := clone.Changing(ctx, a.scope.Onto, file)
	if err != nil {
		return nil, err
	}
	changed, err := clone.ChangedFiles(ctx, a.scope.Onto, a.scope.Checkout.Commit)
	if slices.Contains(changed, file) || slices.Contains(changed, a.scope.Checkout.Workspace.Declaration.File) {
		edits = slices.Insert(edits, 0, git.Commit{SHA: a.scope.Checkout.Commit, Parent: a.scope.Onto})
	}
	a.edits[file] = edits
	return edits, err
}

// scanWith returns the project at a commit, or nil if that lacks the declaration or a root's code.
func (a *ageReader) scanWith(ctx context.Context, commit, name string) (*scanning.Scan, error) {
	if commit == a.scope.Checkout.Commit {
		return a.scope.Scan, nil
	}
	if has, err := a.hasCode(ctx, commit, name); err != nil || !has {
		return nil, err
	}
	if at, tried := a.scope.Scanner.Cached(commit); tried {
		return at, nil
	}
	return a.scope.Scanner.At(ctx, commit)
}

// isNewVariant reports whether a root is a new variant of a directory that a commit already deploys, because one of its
// var or backend files is new.
func (a *ageReader) isNewVariant(ctx context.Context, commit, name string) (bool, error) {
	before, err := a.scanWith(ctx, commit, name)
	if before == nil || !before.UsedDirs()[a.dirOf(name)] {
		return false, err
	}
	root := a.scope.Linked.Roots[name]
	var files []string
	for _, file := range slices.Concat(root.VarFiles, root.BackendFiles) {
		files = append(files, path.Join(a.dirOf(name), file))
	}
	found, err := a.scope.Client.Clone.ObjectIDs(ctx, commit, files...)
	return len(found) < len(files), err
}

func (a *ageReader) dirOf(name string) string {
	return path.Join(a.scope.Project.Dir, a.scope.Linked.Roots[name].Dir)
}

// hasCode reports whether a commit, which may be "", has Terraform files or a unit in a root's directory.
func (a *ageReader) hasCode(ctx context.Context, commit, name string) (bool, error) {
	if commit == "" {
		return false, nil
	}
	listed, err := a.listsCode(ctx, a.scope.Checkout.Commit, name)
	switch {
	case err != nil:
		return false, err
	case listed:
		return a.listsCode(ctx, commit, name)
	case a.checkedOut[commit] == nil: // check out: git cannot list a stack's, submodule's or link's code
		a.checkedOut[commit], err = a.codeInCheckout(ctx, commit)
	}
	return a.checkedOut[commit][name], err
}

func (a *ageReader) listsCode(ctx context.Context, commit, name string) (bool, error) {
	entries, err := a.scope.Client.Clone.ListTree(ctx, commit, a.dirOf(name))
	if errors.Is(err, git.ErrUnknownRevision) || errors.As(err, new(*git.UnfitError)) {
		return false, nil
	}
	return slices.ContainsFunc(entries, func(e git.TreeEntry) bool { return tfscan.IsCode(e.Path) }), err
}

func (a *ageReader) codeInCheckout(ctx context.Context, commit string) (map[string]bool, error) {
	if err := repository.MakeDir(a.scope.History.RunDir); err != nil {
		return nil, err
	}
	dir := filepath.Join(a.scope.History.RunDir, "code-"+a.scope.History.NewID())
	defer func() { _ = git.RemoveWorktree(dir) }()
	found := map[string]bool{}
	err := a.scope.Client.Clone.Worktree(ctx, commit, dir)
	if repository.ForUser(err) != nil {
		return found, nil // an old submodule that is gone must not fail the plan
	}
	tree := tfscan.NewTree(os.DirFS(dir))
	for i := 0; i < len(a.roots) && err == nil; i++ {
		found[a.roots[i]], err = tree.HasCode(a.dirOf(a.roots[i]))
	}
	return found, err
}
