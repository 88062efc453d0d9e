package repository

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

const (
	// SearchDepth is how far below the tip the merge of a pull request is looked for.
	SearchDepth = 500
	// FirstContact is how many commits the first recording searches for approved merges.
	FirstContact = 50
)

// MergeCommit returns the last commit that a merged pull request added to its base branch.
// After a fast-forward merge train, GitLab names the head although it merged a rebased copy.
func MergeCommit(ctx context.Context, s *Client, change engine.Change) (string, error) {
	if s.Repo.Instance.Kind != engine.GitLab || change.MergeCommit != change.Head {
		return change.MergeCommit, nil
	}
	tip, err := s.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return "", err
	}
	own, err := OwnCommits(ctx, s, change, tip)
	if err != nil || len(own) == 0 {
		return change.MergeCommit, err
	}
	line, err := s.Clone.FirstParents(ctx, tip, git.Walk{Stop: change.Head, Max: SearchDepth})
	if err != nil {
		return "", err
	}
	for _, c := range line {
		if id, err := s.Clone.Authorship(ctx, c.SHA); err != nil || slices.Contains(own, id) {
			return c.SHA, err
		}
	}
	return change.MergeCommit, nil
}

// OwnCommits identifies the commits of a pull request that base does not have.
func OwnCommits(ctx context.Context, s *Client, change engine.Change, base string) ([]string, error) {
	if err := s.FetchHead(ctx, change.Number, change.Head); err != nil {
		return nil, err
	}
	commits, err := s.Clone.Commits(ctx, base, change.Head)
	ids := make([]string, len(commits))
	for i := 0; i < len(commits) && err == nil; i++ {
		ids[i], err = s.Clone.Authorship(ctx, commits[i].SHA)
	}
	return ids, err
}
