package git

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// LastChanged lists the files that one commit changed. For a root commit those are all its files.
func (c *Clone) LastChanged(ctx context.Context, commit string) ([]string, error) {
	return c.history.logFiles(ctx, commit, []string{"--max-count=1"}, nil)
}

// Deleted lists the files that a commit in the first-parent history of tip deleted, except those
// in directories of the given name.
func (c *Clone) Deleted(ctx context.Context, tip, exceptDir string) ([]string, error) {
	return c.history.logFiles(ctx, tip, []string{"--diff-filter=D"}, []string{":(top,exclude)" + exceptDir, ":(top,exclude,glob)**/" + exceptDir + "/**"})
}

func (h *history) logFiles(ctx context.Context, tip string, flags, paths []string) ([]string, error) {
	tip, err := h.objects.resolve(ctx, tip)
	if err != nil {
		return nil, err
	}
	log := []string{"log", "-z", "--root", "--first-parent", "--no-renames", "--no-show-signature", "--name-only", "--format="}
	out, err := h.cmd.git(ctx, slices.Concat(log, flags, []string{tip, "--"}, paths)...)
	if err != nil {
		return nil, fmt.Errorf("reading history of %s: %w", tip, err)
	}
	return slices.Compact(slices.Sorted(strings.FieldsFuncSeq(string(out), func(r rune) bool { return r == 0 }))), nil
}
