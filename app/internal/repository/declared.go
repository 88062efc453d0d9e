package repository

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// isDeclaration reports whether a file at the top of a repository is its declaration.
func isDeclaration(name string) bool {
	return name == "chant.workspace.json" || name == "chant.workspace.jsonc"
}

// Declared reports whether a commit has a declaration, valid or not. One in YAML counts, so that its plan names the right file.
func Declared(ctx context.Context, clone *git.Clone, commit string) (bool, error) {
	entries, err := clone.ListTree(ctx, commit, "")
	return slices.ContainsFunc(entries, func(e git.TreeEntry) bool {
		return isDeclaration(e.Path) || e.Path == "chant.workspace.yaml" || e.Path == "chant.workspace.yml"
	}), err
}

// DeclaredOnForge is Declared for a commit that is not fetched. An empty sha means the default branch.
func DeclaredOnForge(ctx context.Context, forge forges.Forge, repo engine.Repo, sha string) (bool, error) {
	names, err := forge.TopFiles(ctx, repo, sha)
	return slices.ContainsFunc(names, isDeclaration), err
}
