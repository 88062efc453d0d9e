package git

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// MergeResult merges head into base without a checkout and stores the commit,
// which no ref names and which is never pushed. The same two commits always give
// the same commit. On a conflict, commit and tree are empty and conflicts names
// the files, sorted.
func (c *Clone) MergeResult(ctx context.Context, base, head string) (commit, tree string, conflicts []string, err error) {
	commit, tree, conflicts, err = c.DraftMerge(ctx, base, head)
	if len(conflicts) > 0 {
		return "", "", conflicts, err
	}
	return commit, tree, nil, err
}

// DraftMerge is MergeResult that also stores a merge with conflicts. Those files are as git leaves them for a
// person to resolve, so their content means nothing.
func (c *Clone) DraftMerge(ctx context.Context, base, head string) (commit, tree string, conflicts []string, err error) {
	if base, head, err = c.objects.resolveTwo(ctx, base, head); err != nil {
		return "", "", nil, err
	}
	// A running fetch can store a commit before its tree, and git before 2.45 treats a missing root tree as empty.
	for _, commit := range []string{base, head} {
		if _, err := c.TreeOf(ctx, commit); err != nil {
			return "", "", nil, fmt.Errorf("merging %s into %s: %w", head, base, err)
		}
	}
	if tree, conflicts, err = c.history.mergeTree(ctx, base, head); err != nil {
		return "", "", nil, fmt.Errorf("merging %s into %s: %w", head, base, err)
	}
	commit, err = c.history.mergeCommit(ctx, base, head, tree)
	return commit, tree, conflicts, err
}

// mergeTree returns the tree of a merge. If head descends from base, that is head's own tree, and git is not
// started.
func (h *history) mergeTree(ctx context.Context, base, head string) (tree string, conflicts []string, err error) {
	if h.isRecentAncestor(ctx, base, head) {
		tree, err = h.objects.treeOf(ctx, head)
		return tree, nil, err
	}
	out, err := h.cmd.git(ctx, "merge-tree", "--write-tree", "-z", "--name-only", "--no-messages", base, head)
	fields := strings.Split(strings.TrimRight(string(out), "\x00"), "\x00")
	if isExit(err, 1) && len(fields) > 1 {
		for _, file := range fields[1:] { // git renames a file that is in the way of a directory or a link
			conflicts = append(conflicts, strings.TrimSuffix(strings.TrimSuffix(file, "~"+base), "~"+head))
		}
		return fields[0], slices.Compact(slices.Sorted(slices.Values(conflicts))), nil
	}
	return fields[0], nil, err
}

// mergeCommit stores a merge commit. It takes the later time of its parents, so that the same parents give the
// same ID.
func (h *history) mergeCommit(ctx context.Context, base, head, tree string) (string, error) {
	at, err := h.objects.committedAt(ctx, base)
	if err != nil {
		return "", err
	}
	headAt, err := h.objects.committedAt(ctx, head)
	if err != nil {
		return "", err
	}
	if headAt.After(at) {
		at = headAt
	}
	by := Signature{Person: Person{Name: "chant", Email: "chant@localhost"}, At: at}
	return h.objects.writeCommit(CommitSpec{
		Tree: tree, Parents: []string{base, head}, Author: by, Committer: by,
		Message: fmt.Sprintf("Merge %s into %s", head, base),
	})
}

// committedAt returns a commit's committer time.
func (s *objectStore) committedAt(ctx context.Context, commit string) (time.Time, error) {
	o, err := s.cat.contents(ctx, commit)
	if err != nil {
		return time.Time{}, fmt.Errorf("reading commit %s: %w", commit, err)
	}
	header, _, _ := strings.Cut(string(o.data), "\n\n")
	for line := range strings.Lines(header) {
		if who, found := strings.CutPrefix(line, "committer "); found {
			if at := signatureTime(who); !at.IsZero() {
				return at, nil
			}
		}
	}
	return time.Time{}, fmt.Errorf("reading commit %s: it has no committer's time", commit)
}
