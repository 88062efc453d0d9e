package github

import (
	"context"
	"fmt"
	"strings"
)

// Committer implements forges.Committers.
func (c *Conn) Committer(ctx context.Context) (name, email string, err error) {
	self, err := c.Self(ctx)
	if err != nil {
		return "", "", err
	}
	host, _, _ := strings.Cut(c.Instance().Host, ":")
	return self.Login, fmt.Sprintf("%d+%s@users.noreply.%s", self.ID, self.Login, host), nil
}
