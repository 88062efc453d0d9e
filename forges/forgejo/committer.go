package forgejo

import (
	"context"

	"code.gitea.io/sdk/gitea"
)

// Committer implements forges.Committers.
func (c *Conn) Committer(ctx context.Context) (name, email string, err error) {
	user, err := call(ctx, c, request{"reading the bot's e-mail address", "scope read:user"}, (*gitea.Client).GetMyUserInfo)
	if err != nil {
		return "", "", err
	}
	return user.UserName, user.Email, nil
}
