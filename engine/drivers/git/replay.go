package git

import (
	"context"
	"fmt"
	"strings"
)

// Authorship returns what a rebase preserves of a commit: its author, author date and subject.
func (c *Clone) Authorship(ctx context.Context, commit string) (string, error) {
	o, err := c.objects.cat.contents(ctx, commit)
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
	commit, conflicts, err := c.DraftReplay(ctx, from, to, onto)
	if len(conflicts) > 0 {
		return "", err
	}
	return commit, err
}

// DraftReplay is Replay that treats conflicts as [Clone.DraftMerge] does.
func (c *Clone) DraftReplay(ctx context.Context, from, to, onto string) (commit string, conflicts []string, err error) {
	tree, err := c.TreeOf(ctx, to)
	if err != nil {
		return "", nil, err
	}
	at, err := c.objects.committedAt(ctx, from)
	if err != nil {
		return "", nil, err
	}
	// Squash the difference into one commit on top of "from", so that the history of "to" cannot give another merge
	// base.
	by := Signature{Person: Person{Name: "chant", Email: "chant@localhost"}, At: at}
	squashed, err := c.WriteCommit(CommitSpec{Tree: tree, Parents: []string{from}, Author: by, Committer: by, Message: "Squash " + to})
	if err != nil {
		return "", nil, err
	}
	commit, _, conflicts, err = c.DraftMerge(ctx, onto, squashed)
	return commit, conflicts, err
}

// IsCommitID reports whether s has the form of a full commit ID.
func IsCommitID(s string) bool {
	return (len(s) == 40 || len(s) == 64) && strings.Trim(s, "0123456789abcdef") == ""
}

// Addresses returns the lower-case addresses of a commit's author, committer and co-authors.
func (c *Clone) Addresses(ctx context.Context, commit Commit) ([]string, error) {
	o, err := c.objects.cat.contents(ctx, commit.SHA)
	if err != nil {
		return nil, fmt.Errorf("reading commit %s: %w", commit.SHA, err)
	}
	var addresses []string
	header, _, _ := strings.Cut(string(o.data), "\n\n")
	for line := range strings.Lines(header) {
		if strings.HasPrefix(line, "author ") || strings.HasPrefix(line, "committer ") {
			_, rest, _ := strings.Cut(line, "<")
			address, _, _ := strings.Cut(rest, ">")
			addresses = append(addresses, strings.ToLower(strings.TrimSpace(address)))
		}
	}
	for _, p := range commit.CoAuthors {
		addresses = append(addresses, strings.ToLower(p.Email))
	}
	return addresses, nil
}

// OnlyMerges reports whether a commit merges part of base and changes nothing else.
func (c *Clone) OnlyMerges(ctx context.Context, commit Commit, base string) bool {
	if len(commit.Parents) != 2 {
		return false
	}
	if onBase, _ := c.IsAncestor(ctx, commit.Parents[1], base); !onBase {
		return false
	}
	tree, conflicts, err := c.history.mergeTree(ctx, commit.Parents[0], commit.Parents[1])
	return err == nil && len(conflicts) == 0 && tree == commit.Tree
}
