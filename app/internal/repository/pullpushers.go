package repository

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// withPushers adds the logins that pushed code to a pull request, because a commit can name anyone as its author.
func (s *Client) withPushers(ctx context.Context, logins []string, change engine.Change, base string) ([]string, error) {
	if s.Forge == nil {
		return logins, nil
	}
	change.Repo = s.Repo
	pushes, err := s.Forge.PullPushes(ctx, change)
	if _, refused := errors.AsType[*forges.Forbidden](err); refused || errors.Is(err, forges.ErrNotFound) {
		return logins, nil // such as a private fork
	}
	for _, push := range pushes {
		who := push.By.Login
		known := who == "" || slices.Contains(logins, who)
		if !known && s.addsCode(ctx, push, base) {
			logins = append(logins, who)
		}
	}
	return logins, err
}

// addsCode reports whether a push did more than merge the base branch. It is true if the commits cannot be read any
// more.
func (s *Client) addsCode(ctx context.Context, push forges.Push, base string) bool {
	after, err := s.Clone.Commits(ctx, base, push.After)
	if err != nil {
		return true
	}
	var before []git.Commit
	if push.Before != "" {
		before, _ = s.Clone.Commits(ctx, base, push.Before) // after an error, all commits count as added
	}
	earlier := SHAs(before)
	return slices.ContainsFunc(after, func(c git.Commit) bool {
		return !slices.Contains(earlier, c.SHA) && !s.Clone.OnlyMerges(ctx, c, base)
	})
}
