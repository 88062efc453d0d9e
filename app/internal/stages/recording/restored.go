package recording

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// Merging a pull request that was opened before a force push restores the merges that the push removed. This file
// handles those.

// aboveRestored returns the pull request's own commits, if the mainline passes through them to reach
// restored merges. They would otherwise be recorded as direct pushes.
func aboveRestored(ctx context.Context, s *repository.Client, mainline repository.Mainline, l landing) ([]git.Commit, error) {
	if l.commit.Parent == l.commit.Parents[0] {
		return nil, nil
	}
	own, err := mainline.Unclaimed(ctx, l.commit)
	for i, c := range own {
		if _, other, err := mergedBy(ctx, s, c.SHA, l.change.BaseBranch); err != nil || other {
			return own[:i], err
		}
	}
	return own, err
}

// addRestoredAuthors adds the authors of the unapproved merges that a landing restores. Their commits do
// not say who opened those pull requests.
func (r *recording) addRestoredAuthors(ctx context.Context, snap *ledger.Snapshot, b repository.Bound) error {
	head := r.commit.SHA
	if r.merged { // use its head, because a squash omits those commits
		head = r.change.Head
	}
	commits, err := r.in.Client.Clone.Commits(ctx, r.base(), head)
	if err != nil {
		return err
	}
	for _, projectName := range repository.ProjectsOf(b) {
		for _, c := range commits {
			m, err := repository.ReadMerge(snap, project.LedgerPrefix(projectName), r.policy.Env.Name, c.SHA)
			if err != nil {
				return err
			}
			if m == nil || c.SHA == r.commit.SHA {
				continue
			}
			if m.PR != nil && m.Approved == nil && len(m.Changed) > 0 {
				r.addAuthors(applygates.AuthorsRule(m.Authors).Authors)
			}
		}
	}
	return nil
}

func (r *recording) addAuthors(authors []string) {
	r.authors = lists.Union(r.authors, authors)
	if r.rule != nil {
		r.rule.Authors = lists.Union(r.rule.Authors, authors)
	}
}
