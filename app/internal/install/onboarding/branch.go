package onboarding

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// ensureBranch creates the branch, and never moves it. One with the same files is left from an interrupted try.
func (r *Repository) ensureBranch(ctx context.Context, s scan) error {
	base, err := s.clone.TreeOf(ctx, s.tip)
	if err != nil {
		return err
	}
	branch := forges.NewBranch{Name: Branch, Message: Title + "\n", Parent: s.tip, ParentTree: base}
	files := map[string][]byte{}
	for _, f := range s.Files {
		files[f.Name] = []byte(f.Content)
		branch.Files = append(branch.Files, forges.BranchFile{Path: f.Name, Content: f.Content, Exists: f.Action != "create"})
	}
	tree, err := s.clone.WriteTree(ctx, base, files)
	if err != nil {
		return err
	}
	existing, err := s.clone.FetchOnlyTip(ctx, Branch)
	if errors.Is(err, git.ErrUnknownRevision) {
		return r.createBranch(ctx, s.clone, branch, tree)
	}
	if err != nil {
		return err
	}
	if existingTree, err := s.clone.TreeOf(ctx, existing); err != nil || existingTree == tree {
		return err
	}
	return fmt.Errorf("the branch %s exists, and chant does not overwrite it; open its pull request yourself, or delete it and ask again", Branch)
}

// createBranch lets the forge commit if it can, because chant has no key to sign with.
func (r *Repository) createBranch(ctx context.Context, clone *git.Clone, b forges.NewBranch, tree string) error {
	if creator, ok := r.Forge.(forges.BranchCreator); ok {
		return creator.CreateBranch(ctx, r.Repo, b)
	}
	name, email, err := r.Forge.Committer(ctx) // with an unknown author, nobody could approve the change
	if err != nil {
		return err
	}
	by := git.Signature{Person: git.Person{Name: name, Email: email}, At: time.Now()}
	commit, err := clone.WriteCommit(git.CommitSpec{Tree: tree, Parents: []string{b.Parent}, Author: by, Committer: by, Message: b.Message})
	if err != nil {
		return err
	}
	return clone.PushRef(ctx, commit, "refs/heads/"+b.Name, "")
}
