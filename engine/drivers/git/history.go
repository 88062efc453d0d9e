package git

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// history walks and merges commits. It starts git only if reading a few objects does not give the answer.
type history struct {
	cmd     *runner
	repo    *repository
	objects *objectStore
	lines   lineCache
}

// Resolve returns the ID of the commit that a revision names, or ErrUnknownRevision. It peels tags.
func (c *Clone) Resolve(ctx context.Context, rev string) (string, error) {
	return c.objects.resolve(ctx, rev)
}

func (s *objectStore) resolve(ctx context.Context, rev string) (string, error) {
	o, err := s.cat.info(ctx, rev+"^{commit}")
	switch {
	case errors.Is(err, ErrUnknownRevision):
		return "", fmt.Errorf("%w %q", ErrUnknownRevision, rev)
	case err != nil:
		return "", fmt.Errorf("resolving %q: %w", rev, err)
	}
	return o.oid, nil
}

// MergeBase finds the best common ancestor. Two commits without one are
// ErrUnknownRevision.
func (c *Clone) MergeBase(ctx context.Context, a, b string) (string, error) {
	a, b, err := c.objects.resolveTwo(ctx, a, b)
	if err != nil {
		return "", err
	}
	if a == b || c.history.isRecentAncestor(ctx, a, b) {
		return a, nil
	}
	out, err := c.cmd.git(ctx, "merge-base", a, b)
	if isExit(err, 1) {
		return "", fmt.Errorf("merge base of %s and %s: %w: they share no history", a, b, ErrUnknownRevision)
	}
	if err != nil {
		return "", fmt.Errorf("merge base of %s and %s: %w", a, b, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// nearby is how many commits are read one by one before git is started instead.
const nearby = 32

// IsAncestor reports whether a is b or an ancestor of b.
func (c *Clone) IsAncestor(ctx context.Context, a, b string) (bool, error) {
	if a == b || c.history.isRecentAncestor(ctx, a, b) {
		return true, nil
	}
	_, err := c.cmd.git(ctx, "merge-base", "--is-ancestor", a, b)
	if isExit(err, 1) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("comparing %s and %s: %w", a, b, err)
	}
	return true, nil
}

// isRecentAncestor reports whether the commit ID a is among the nearest first parents of b. That answers most
// questions about an append-only branch, such as the ledger, without starting git.
func (h *history) isRecentAncestor(ctx context.Context, a, b string) bool {
	for range nearby {
		commit, err := h.objects.cat.contents(ctx, b)
		if err != nil || commit.kind != "commit" {
			return false
		}
		_, afterTree, _ := strings.Cut(string(commit.data), "\n")
		line, _, _ := strings.Cut(afterTree, "\n")
		parent, found := strings.CutPrefix(line, "parent ")
		if !found || parent == a {
			return found
		}
		b = parent
	}
	return false
}

// Walk bounds a first-parent walk. The zero value goes to the root.
type Walk struct {
	// Since leaves out commits with an earlier committer time, to the second. The walk continues past them.
	Since time.Time
	// Stop is a commit that is left out with its ancestors. If it is a first parent, the last commit's Parent is Stop.
	Stop string
	Max  int // number of commits, 0 for no bound
}

// FirstParents walks the first-parent line of tip, newest first.
func (c *Clone) FirstParents(ctx context.Context, tip string, w Walk) ([]Commit, error) {
	tip, stop, err := c.objects.resolveRange(ctx, tip, w.Stop)
	if err != nil {
		return nil, err
	}
	w.Stop = stop
	if line, ok := c.history.walk(ctx, tip, w); ok {
		return line, nil
	}
	args := []string{"--first-parent"}
	if !w.Since.IsZero() {
		args = append(args, fmt.Sprintf("--since-as-filter=@%d +0000", w.Since.Unix()))
	}
	if w.Max > 0 {
		args = append(args, "--max-count="+strconv.Itoa(w.Max))
	}
	return c.history.log(ctx, args, w.Stop, tip)
}

// Commits lists the commits that head has and base lacks, newest first.
func (c *Clone) Commits(ctx context.Context, base, head string) ([]Commit, error) {
	head, base, err := c.objects.resolveRange(ctx, head, base)
	if err != nil {
		return nil, err
	}
	line, ok := c.history.walk(ctx, head, Walk{Stop: base})
	if ok && !slices.ContainsFunc(line, func(c Commit) bool { return len(c.Parents) > 1 }) {
		return line, nil
	}
	return c.history.log(ctx, nil, base, head)
}

// Commit reads one commit.
func (c *Clone) Commit(ctx context.Context, rev string) (Commit, error) {
	commits, err := c.FirstParents(ctx, rev, Walk{Max: 1})
	if err != nil {
		return Commit{}, err
	}
	if len(commits) != 1 {
		return Commit{}, fmt.Errorf("reading commit %q: %w", rev, ErrUnknownRevision)
	}
	return commits[0], nil
}

// Message returns the message of the commit with an ID.
func (c *Clone) Message(ctx context.Context, sha string) (string, error) {
	o, err := c.objects.cat.contents(ctx, sha)
	if err != nil {
		return "", fmt.Errorf("reading commit %s: %w", sha, err)
	}
	_, message, _ := strings.Cut(string(o.data), "\n\n")
	return message, nil
}

// logFields is the number of fields logFormat prints for a commit.
const logFields = 5

const logFormat = "--format=tformat:%H%x00%P%x00%T%x00%ct%x00%B"

// resolveRange resolves a tip, and a stop unless it is empty.
func (s *objectStore) resolveRange(ctx context.Context, tip, stop string) (string, string, error) {
	if stop != "" {
		return s.resolveTwo(ctx, tip, stop)
	}
	tip, err := s.resolve(ctx, tip)
	return tip, "", err
}

// log lists commits reachable from tip and not from stop, which are commit IDs.
func (h *history) log(ctx context.Context, args []string, stop, tip string) ([]Commit, error) {
	args = append([]string{"log", "-z", "--no-show-signature", "--no-mailmap", "--no-color", "--no-notes", logFormat}, args...)
	args = append(args, tip)
	if stop != "" {
		args = append(args, "^"+stop)
	}
	grafted := h.repo.grafted()
	out, err := h.cmd.git(ctx, append(args, "--")...)
	if err != nil {
		return nil, fmt.Errorf("reading history of %s: %w", tip, err)
	}
	commits, err := parseLog(string(out))
	if !grafted {
		h.objects.cat.remember(commits...)
	}
	return commits, err
}

func parseLog(out string) ([]Commit, error) {
	if out == "" {
		return nil, nil
	}
	fields := strings.Split(strings.TrimSuffix(out, "\x00"), "\x00")
	if len(fields)%logFields != 0 {
		return nil, errors.New("reading history: unexpected output from git log")
	}
	commits := make([]Commit, 0, len(fields)/logFields)
	for ; len(fields) > 0; fields = fields[logFields:] {
		committed, err := strconv.ParseInt(fields[3], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("reading the time of commit %s: %w", fields[0], err)
		}
		commit := Commit{
			SHA: fields[0], Parents: strings.Fields(fields[1]), Tree: fields[2],
			CommitterTime: time.Unix(committed, 0).UTC(), CoAuthors: coAuthors(fields[4]),
		}
		if len(commit.Parents) > 0 {
			commit.Parent = commit.Parents[0]
		}
		commits = append(commits, commit)
	}
	return commits, nil
}

// coAuthors returns every Co-authored-by line, wherever it is in the message. Co-authors may not approve, so
// finding too many is the safe error.
func coAuthors(message string) []Person {
	const trailer = "co-authored-by:"
	var people []Person
	for line := range strings.Lines(message) {
		line = strings.TrimSpace(line)
		if len(line) < len(trailer) || !strings.EqualFold(line[:len(trailer)], trailer) {
			continue
		}
		name, rest, _ := strings.Cut(line[len(trailer):], "<")
		email, _, _ := strings.Cut(rest, ">")
		people = append(people, Person{Name: strings.TrimSpace(name), Email: strings.TrimSpace(email)})
	}
	return people
}

func (s *objectStore) resolveTwo(ctx context.Context, a, b string) (string, string, error) {
	x, err := s.resolve(ctx, a)
	if err != nil {
		return "", "", err
	}
	y, err := s.resolve(ctx, b)
	return x, y, err
}
