package git

import (
	"context"
	"fmt"
	"strings"
)

// Authorship returns what a rebase preserves of a commit: its author, author date and subject.
func (c *Clone) Authorship(ctx context.Context, commit string) (string, error) {
	o, err := c.cat.contents(ctx, commit)
	if err != nil {
		return "", fmt.Errorf("reading commit %s: %w", commit, err)
	}
	header, message, _ := strings.Cut(string(o.data), "\n\n")
	_, author, _ := strings.Cut(header, "\nauthor ")
	author, _, _ = strings.Cut(author, "\n")
	subject, _, _ := strings.Cut(message, "\n")
	person, _, _ := strings.Cut(author, ">")
	return fmt.Sprintf("%s> %d %s", person, signatureTime(author).Unix(), strings.TrimSpace(subject)), nil
}

// Replay applies the difference between two commits to a descendant of the first, and
// returns the resulting commit. That is "" if the difference conflicts.
func (c *Clone) Replay(ctx context.Context, from, to, onto string) (string, error) {
	tree, err := c.TreeOf(ctx, to)
	if err != nil {
		return "", err
	}
	at, err := c.committedAt(ctx, from)
	if err != nil {
		return "", err
	}
	// With one parent, the history of "to" cannot choose another merge base.
	by := Signature{Person: Person{Name: "chant", Email: "chant@localhost"}, At: at}
	squashed, err := c.WriteCommit(CommitSpec{Tree: tree, Parents: []string{from}, Author: by, Committer: by, Message: "Squash " + to})
	if err != nil {
		return "", err
	}
	commit, _, _, err := c.MergeResult(ctx, onto, squashed)
	return commit, err
}

// IsCommitID reports whether s has the form of a full commit ID.
func IsCommitID(s string) bool {
	return (len(s) == 40 || len(s) == 64) && strings.Trim(s, "0123456789abcdef") == ""
}
