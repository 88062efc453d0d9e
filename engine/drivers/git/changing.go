package git

import (
	"context"
	"fmt"
)

// Changing lists the first-parent commits of tip that changed a file, newest first.
func (c *Clone) Changing(ctx context.Context, tip, path string) ([]Commit, error) {
	tip, err := c.Resolve(ctx, tip)
	if err != nil {
		return nil, err
	}
	out, err := c.cmd.git(ctx, "log", "-z", "--first-parent", "--no-follow", "--no-show-signature", "--no-mailmap", "--no-color", "--no-notes", logFormat, tip, "--", ":(top,literal)"+path)
	if err != nil {
		return nil, fmt.Errorf("reading history of %s: %w", path, err)
	}
	return parseLog(string(out))
}
