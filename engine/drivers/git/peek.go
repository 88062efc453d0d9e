package git

import (
	"context"
	"strings"
)

// PeekRefs is RemoteRefs in one request and without a process, where the remote allows it.
func (c *Clone) PeekRefs(ctx context.Context, patterns ...string) (map[string]string, error) {
	listings := c.http.list(ctx, patterns)
	if listings == nil {
		return c.RemoteRefs(ctx, patterns...)
	}
	refs := map[string]string{}
	for _, l := range listings {
		for line := range strings.Lines(l.lines) {
			if fields := strings.Fields(line); len(fields) > 1 {
				refs[fields[1]] = fields[0]
			}
		}
	}
	return refs, nil
}
