package github

import (
	"context"
	"fmt"
	"net/http"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

type newTree struct {
	Base    string                `json:"base_tree"`
	Entries []*gogithub.TreeEntry `json:"tree"`
}

// newCommit has no author or committer, because GitHub signs an app's commit only without them.
type newCommit struct {
	Message string   `json:"message"`
	Tree    string   `json:"tree"`
	Parents []string `json:"parents"`
}

type newRef struct {
	Ref string `json:"ref"`
	SHA string `json:"sha"`
}

// CreateBranch implements forges.BranchCreator.
func (c *Conn) CreateBranch(ctx context.Context, repo engine.Repo, b forges.NewBranch) error {
	const needs = "contents:write"
	base, err := c.route(ctx, repo, "/git")
	if err != nil {
		return err
	}
	what := fmt.Sprintf("creating the branch %s in %s", b.Name, repo.FullName())
	files := newTree{Base: b.ParentTree}
	for _, f := range b.Files {
		files.Entries = append(files.Entries, &gogithub.TreeEntry{Path: &f.Path, Mode: new("100644"), Type: new("blob"), Content: &f.Content})
	}
	var tree gogithub.Tree
	if _, err := c.do(ctx, request{what, needs, http.MethodPost, base + "/trees", files}, &tree); err != nil {
		return err
	}
	var commit gogithub.Commit
	if _, err := c.do(ctx, request{what, needs, http.MethodPost, base + "/commits", newCommit{b.Message, tree.GetSHA(), []string{b.Parent}}}, &commit); err != nil {
		return err
	}
	_, err = c.do(ctx, request{what, needs, http.MethodPost, base + "/refs", newRef{"refs/heads/" + b.Name, commit.GetSHA()}}, &gogithub.Reference{})
	return err
}
