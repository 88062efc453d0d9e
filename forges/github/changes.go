package github

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

const pullsRead = "pull_requests:read"

// Change reads one pull request.
func (c *Conn) Change(ctx context.Context, repo engine.Repo, number int) (engine.Change, error) {
	pull, err := c.pull(ctx, repo, number)
	if err != nil {
		return engine.Change{}, err
	}
	return c.change(pull), checkMerged(pull)
}

func (c *Conn) pull(ctx context.Context, repo engine.Repo, number int) (*pullRequest, error) {
	if err := checkNumber(number); err != nil {
		return nil, err
	}
	var pull *pullRequest
	what := fmt.Sprintf("reading %s#%d", repo.FullName(), number)
	err := c.selfVerifying(ctx, repo, func(base string) error {
		pull = new(pullRequest)
		if err := c.get(ctx, what, pullsRead, fmt.Sprintf("%s/pulls/%d", base, number), pull); err != nil {
			return err
		}
		return c.verify(repo, pull.GetBase().GetRepo())
	})
	return pull, err
}

// checkMerged rejects a merged pull request without a commit, whose merge would look like a direct push.
func checkMerged(p *pullRequest) error {
	if p.MergedAt != nil && p.GetMergeCommitSHA() == "" {
		return fmt.Errorf("github: merged pull request #%d has no merge_commit_sha; the server must support API version %s", p.GetNumber(), apiVersion)
	}
	return nil
}

// FirstTimer also checks write permission: GitHub shows private members of an organization as strangers.
func (c *Conn) FirstTimer(ctx context.Context, change engine.Change) (bool, error) {
	return people.FirstTimer(ctx, c, change)
}

// OpenChanges lists the open pull requests, oldest first.
func (c *Conn) OpenChanges(ctx context.Context, repo engine.Repo) ([]engine.Change, error) {
	var pulls []*pullRequest
	query := url.Values{"state": {"open"}, "sort": {"created"}, "direction": {"asc"}}
	err := c.selfVerifying(ctx, repo, func(base string) (err error) {
		pulls, err = list[*pullRequest](ctx, c, "listing the open pull requests of "+repo.FullName(), pullsRead, base+"/pulls", query)
		if err != nil {
			return err
		}
		if len(pulls) > 0 {
			return c.verify(repo, pulls[0].GetBase().GetRepo())
		}
		last, _ := c.lastName(repo)
		_, err = c.readRepo(ctx, last)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.changes(pulls)
}

// ChangesOfCommit lists the pull requests GitHub associates with a commit:
// of any state and base, and of forks of the network too.
func (c *Conn) ChangesOfCommit(ctx context.Context, repo engine.Repo, sha string) ([]engine.Change, error) {
	if err := checkSHA(sha); err != nil {
		return nil, err
	}
	path, err := c.route(ctx, repo, "/commits/%s/pulls", sha)
	if err != nil {
		return nil, err
	}
	pulls, err := list[*pullRequest](ctx, c, "listing the pull requests of "+sha, pullsRead, path, nil)
	if _, unknown := errors.AsType[*forges.Rejected](err); err != nil && !unknown && !errors.Is(err, forges.ErrNotFound) {
		return nil, err
	}
	pulls, failed := c.withJustMerged(ctx, repo, sha, pulls)
	if len(pulls) == 0 {
		return nil, cmp.Or(failed, err)
	}
	return c.changes(pulls)
}

func (c *Conn) changes(pulls []*pullRequest) ([]engine.Change, error) {
	seen := map[int64]bool{} // a list that changes between pages can repeat items
	var changes []engine.Change
	for _, p := range pulls {
		if err := checkMerged(p); err != nil {
			return nil, err
		}
		if !seen[p.GetID()] {
			seen[p.GetID()] = true
			change := c.change(p)
			change.Updated = p.GetUpdatedAt().Time
			changes = append(changes, change)
		}
	}
	return changes, nil
}

// change converts a pull request. List items have no merged flag, so merged_at decides. Before the merge,
// merge_commit_sha is only GitHub's test merge.
func (c *Conn) change(p *pullRequest) engine.Change {
	base, head := p.GetBase(), p.GetHead()
	change := engine.Change{
		Repo: c.repo(base.GetRepo()), Number: p.GetNumber(), Title: p.GetTitle(),
		Head: head.GetSHA(), BaseBranch: cmp.Or(p.Stack.Base.Ref, base.GetRef()), Layer: p.Stack.Position,
		Author: actor(p.User), FirstTimer: firstTimer(p.GetAuthorAssociation()), Draft: p.GetDraft(), State: engine.Open,
		// The head repository is null once it was deleted; only a fork's can be.
		Fork: head.Repo == nil || head.GetRepo().GetID() != base.GetRepo().GetID(),
	}
	switch {
	case p.MergedAt != nil:
		change.State, change.MergeCommit, change.MergedBy = engine.Merged, p.GetMergeCommitSHA(), actor(p.MergedBy)
		change.MergedAt, change.ForkPoint = p.MergedAt.Time, base.GetSHA()
	case p.GetState() != "open":
		change.State = engine.Closed
	}
	return change
}

// firstTimer reports whether an author_association marks a newcomer. An unknown value counts as one. The association is
// not a permission.
func firstTimer(association string) bool {
	switch association {
	case "OWNER", "MEMBER", "COLLABORATOR", "CONTRIBUTOR":
		return false
	}
	return true
}

func (c *Conn) repo(r *gogithub.Repository) engine.Repo {
	return engine.Repo{Instance: c.Instance(), ID: r.GetID(), Owner: r.GetOwner().GetLogin(), Name: r.GetName()}
}
