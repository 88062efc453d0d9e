package git

import (
	"context"
	"strings"
)

// RemoteHead returns the remote's default branch as the clone has stored it, or "".
func (c *Clone) RemoteHead(ctx context.Context) string {
	prefix := "refs/remotes/" + c.cmd.remote + "/"
	ref, _ := c.cmd.git(ctx, "symbolic-ref", "-q", prefix+"HEAD") // a checkout in CI has none
	return strings.TrimPrefix(strings.TrimSpace(string(ref)), prefix)
}
