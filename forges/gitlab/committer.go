package gitlab

import (
	"cmp"
	"context"
	"net/http"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"
)

// identity is the current user. The client library omits commit_email.
type identity struct {
	Name        string `json:"name"`
	Email       string `json:"email"`
	CommitEmail string `json:"commit_email"`
}

// Committer implements forges.Committers.
func (c *Conn) Committer(ctx context.Context) (name, email string, err error) {
	req, err := c.client.NewRequest(http.MethodGet, "user", nil, []gogitlab.RequestOptionFunc{with(ctx)})
	if err != nil {
		return "", "", err
	}
	var user identity
	resp, err := c.client.Do(req, &user)
	_, err = answered[*identity]("reading the bot's e-mail address", needsRead)(&user, resp, err)
	return user.Name, cmp.Or(user.CommitEmail, user.Email), err
}
