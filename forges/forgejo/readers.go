package forgejo

import (
	"context"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
)

// CanReview reports whether an account may be asked to review, and so may read, a repository's
// pull requests. It covers teams with a permission per unit, for which Permission gives NoAccess.
func (c *Conn) CanReview(ctx context.Context, repo engine.Repo, login string) (bool, error) {
	r := request{"listing the reviewers of " + repo.FullName(), needsRepository}
	users, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) ([]*gitea.User, *gitea.Response, error) {
		return client.GetReviewers(owner, name)
	})
	return slices.ContainsFunc(users, func(u *gitea.User) bool { return strings.EqualFold(u.UserName, login) }), err
}
