package forgejo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Change reads one pull request.
func (c *Conn) Change(ctx context.Context, repo engine.Repo, number int) (engine.Change, error) {
	if err := checkNumber(number); err != nil {
		return engine.Change{}, err
	}
	r := request{fmt.Sprintf("reading %s#%d", repo.FullName(), number), needsRepository}
	pull, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.PullRequest, *gitea.Response, error) {
		pull, resp, err := client.GetPullRequest(owner, name, int64(number))
		return pull, resp, ofRepo(repo, err, pull)
	})
	if err != nil {
		return engine.Change{}, err
	}
	return c.change(pull), c.remember(repo, pull.Base.Repository)
}

// OpenChanges lists the open pull requests, oldest first.
func (c *Conn) OpenChanges(ctx context.Context, repo engine.Repo) ([]engine.Change, error) {
	pulls, err := c.pulls(ctx, repo, gitea.StateOpen, "listing the open pull requests of "+repo.FullName())
	return c.changes(pulls), err
}

func (c *Conn) pulls(ctx context.Context, repo engine.Repo, state gitea.StateType, what string) ([]*gitea.PullRequest, error) {
	r := request{what, needsRepository}
	pulls, err := every(ctx, c, repo, r, func(client *gitea.Client, owner, name string, at gitea.ListOptions) ([]*gitea.PullRequest, *gitea.Response, error) {
		pulls, resp, err := client.ListRepoPullRequests(owner, name, gitea.ListPullRequestsOptions{ListOptions: at, State: state, Sort: "oldest"})
		return pulls, resp, ofRepo(repo, err, pulls...)
	})
	if errors.Is(err, forges.ErrNotFound) {
		// The servers also answer 404 for a repository that has no commit.
		if found, lookErr := c.now(ctx, repo); lookErr == nil && found.Empty {
			return nil, nil
		}
	}
	return pulls, err
}

// ChangesOfCommit lists the pull request that was merged as a commit. The servers link no other commit to a pull
// request, and after a rebase only the last one.
func (c *Conn) ChangesOfCommit(ctx context.Context, repo engine.Repo, sha string) ([]engine.Change, error) {
	if err := checkSHA(sha); err != nil {
		return nil, err
	}
	r := request{"finding the pull request of " + sha, needsRepository}
	pull, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.PullRequest, *gitea.Response, error) {
		pull, resp, err := client.GetCommitPullRequest(owner, name, sha)
		return pull, resp, ofRepo(repo, err, pull)
	})
	if errors.Is(err, forges.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.changes([]*gitea.PullRequest{pull}), nil
}

// ofRepo returns err, or ErrNotFound if a pull request belongs to another repository, as when that one has taken over
// repo's name.
func ofRepo(repo engine.Repo, err error, pulls ...*gitea.PullRequest) error {
	if err != nil {
		return err
	}
	for _, p := range pulls {
		if p.Base == nil || p.Base.Repository == nil || repo.ID > 0 && p.Base.Repository.ID != repo.ID {
			return fmt.Errorf("#%d is of another repository: %w", p.Index, forges.ErrNotFound)
		}
	}
	return nil
}

func (c *Conn) changes(pulls []*gitea.PullRequest) []engine.Change {
	seen := map[int64]bool{} // a list that changes between pages can repeat items
	var changes []engine.Change
	for _, p := range pulls {
		if !seen[p.ID] {
			seen[p.ID] = true
			change := c.change(p)
			if change.State == engine.Open {
				change.Updated = *cmp.Or(p.Updated, &time.Time{})
			}
			changes = append(changes, change)
		}
	}
	return changes
}

func (c *Conn) change(p *gitea.PullRequest) engine.Change {
	change := engine.Change{
		Repo: c.repo(p.Base.Repository), Number: int(p.Index), Title: p.Title,
		BaseBranch: p.Base.Ref, Author: actor(p.Poster), Draft: p.Draft, State: engine.Open,
		Fork: foreign(p.Base, p.Head),
	}
	if p.Head != nil {
		change.Head = p.Head.Sha
	}
	switch {
	case p.HasMerged:
		change.State, change.MergedBy = engine.Merged, actor(p.MergedBy)
		change.MergedAt, change.ForkPoint = *cmp.Or(p.Merged, &time.Time{}), p.MergeBase
		if p.MergedCommitID != nil {
			change.MergeCommit = *p.MergedCommitID
		}
	case p.State != gitea.StateOpen:
		change.State = engine.Closed
	}
	return change
}

// authored is the key of FirstTimer's cache: an account in a repository.
type authored struct{ repo, account int64 }

// FirstTimer reports whether the author has no write permission and no merged pull request. Neither server says so
// itself, so it searches the closed pull requests, and caches a merged one that it finds.
func (c *Conn) FirstTimer(ctx context.Context, change engine.Change) (bool, error) {
	if change.Author.ID <= 0 {
		return true, nil
	}
	key := authored{change.Repo.ID, change.Author.ID}
	c.mu.Lock()
	known := c.known[key]
	c.mu.Unlock()
	if known {
		return false, nil
	}
	level, err := c.Permission(ctx, change.Repo, change.Author.Login)
	switch {
	case err != nil && !errors.Is(err, forges.ErrNotFound):
		return true, err
	case level == forges.Write || level == forges.Admin:
		return false, nil
	}
	what := fmt.Sprintf("reading earlier contributions of %s to %s", change.Author.Login, change.Repo.FullName())
	found, err := every(ctx, c, change.Repo, request{what, "scope read:issue"}, func(client *gitea.Client, owner, name string, at gitea.ListOptions) ([]*gitea.Issue, *gitea.Response, error) {
		return client.ListRepoIssues(owner, name, gitea.ListIssueOption{
			ListOptions: at, Type: gitea.IssueTypePull, State: gitea.StateClosed, CreatedBy: change.Author.Login,
		})
	})
	if err != nil {
		return true, err
	}
	for _, issue := range found {
		if issue.Poster != nil && issue.Poster.ID == change.Author.ID && issue.PullRequest != nil && issue.PullRequest.HasMerged {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.known[key] = true
			return false, nil
		}
	}
	return true, nil
}
