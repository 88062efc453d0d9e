package git

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxParsed bounds the commits, and the tags, that a clone holds in memory.
const maxParsed = 1 << 15

// walk is FirstParents without a process, for commit IDs. It reports false if git log must answer: too many commits are
// new, or w.Stop is not a first parent.
func (h *history) walk(ctx context.Context, tip string, w Walk) (line []Commit, ok bool) {
	if h.repo.grafted() {
		return nil, false
	}
	for at, reads := tip, 0; at != w.Stop; {
		if w.Max > 0 && len(line) == w.Max {
			return line, w.Stop == ""
		}
		commit, found := h.objects.cat.parsed(at)
		if !found && at != "" && reads < nearby {
			reads++
			commit, found = h.objects.readCommit(ctx, at)
		}
		if !found {
			return nil, false
		}
		if w.Since.IsZero() || commit.CommitterTime.Unix() >= w.Since.Unix() {
			line = append(line, commit)
		}
		at = commit.Parent
	}
	return line, true
}

// Merged returns the commits that the merges in a first-parent history bring in, in no order.
func (c *Clone) Merged(ctx context.Context, line []Commit) ([]string, error) {
	if merged, ok := c.history.walkMerged(ctx, line); ok {
		return merged, nil
	}
	all, err := c.history.log(ctx, nil, line[len(line)-1].Parent, line[0].SHA)
	own := idsOf(line)
	var merged []string
	for _, commit := range all {
		if !own[commit.SHA] {
			merged = append(merged, commit.SHA)
		}
	}
	return merged, err
}

// walkMerged is Merged without a process. It reports false if git log must answer: too many commits are new, or a branch
// does not start at a commit of line.
func (h *history) walkMerged(ctx context.Context, line []Commit) (merged []string, ok bool) {
	if len(line) == 0 {
		return nil, true
	}
	if h.repo.grafted() {
		return nil, false
	}
	seen := idsOf(line)
	seen[line[len(line)-1].Parent] = true
	var next []string
	for _, commit := range line {
		next = append(next, commit.Parents...)
	}
	for reads := 0; len(next) > 0; {
		at := next[0]
		next = next[1:]
		if seen[at] {
			continue
		}
		seen[at] = true
		commit, found := h.objects.cat.parsed(at)
		if !found && reads < nearby {
			reads++
			commit, found = h.objects.readCommit(ctx, at)
		}
		if !found || commit.Parent == "" {
			return nil, false
		}
		merged = append(merged, at)
		next = append(next, commit.Parents...)
	}
	return merged, true
}

func idsOf(commits []Commit) map[string]bool {
	ids := make(map[string]bool, len(commits))
	for _, commit := range commits {
		ids[commit.SHA] = true
	}
	return ids
}

// grafted reports whether git may see other parents than the commits name.
func (r *repository) grafted() bool {
	_, err := os.Stat(filepath.Join(r.gitDir(), "info", "grafts"))
	return err == nil || r.shallow()
}

// readCommit reads a commit with the usual headers. Any other is left to git log.
func (s *objectStore) readCommit(ctx context.Context, sha string) (commit Commit, ok bool) {
	o, err := s.cat.contents(ctx, sha)
	if err != nil || o.kind != "commit" {
		return Commit{}, false
	}
	header, message, _ := strings.Cut(string(o.data), "\n\n")
	lines := strings.Split(header, "\n")
	commit = Commit{SHA: sha, Parents: []string{}, CoAuthors: coAuthors(message)}
	commit.Tree, ok = strings.CutPrefix(lines[0], "tree ")
	for lines = lines[1:]; len(lines) > 0 && strings.HasPrefix(lines[0], "parent "); lines = lines[1:] {
		commit.Parents = append(commit.Parents, strings.TrimPrefix(lines[0], "parent "))
	}
	if !ok || !IsCommitID(commit.Tree) || slices.ContainsFunc(commit.Parents, func(p string) bool { return !IsCommitID(p) }) ||
		len(lines) < 2 || !strings.HasPrefix(lines[0], "author ") || !strings.HasPrefix(lines[1], "committer ") ||
		strings.Count(header, "\ncommitter ") > 1 || strings.Contains(header, "\nencoding ") {
		return Commit{}, false
	}
	if len(commit.Parents) > 0 {
		commit.Parent = commit.Parents[0]
	}
	commit.CommitterTime = signatureTime(lines[1])
	if commit.CommitterTime.Unix() < 0 {
		return Commit{}, false
	}
	s.cat.remember(commit)
	return commit, true
}

func (f *catFile) parsed(sha string) (Commit, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	commit, found := f.commits[sha]
	commit.Parents, commit.CoAuthors = slices.Clone(commit.Parents), slices.Clone(commit.CoAuthors)
	return commit, found
}

// remember stores commits, unless there are too many.
func (f *catFile) remember(commits ...Commit) {
	if len(commits) > maxParsed/2 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used()
	if len(f.commits)+len(commits) > maxParsed {
		clear(f.commits)
	}
	for _, commit := range commits {
		commit = detached(commit)
		f.commits[commit.SHA] = commit
	}
}

// detached returns a deep copy of a commit, so that a cached one does not keep the whole output of git log in
// memory.
func detached(commit Commit) Commit {
	commit.SHA, commit.Tree = strings.Clone(commit.SHA), strings.Clone(commit.Tree)
	commit.Parents, commit.CoAuthors = slices.Clone(commit.Parents), slices.Clone(commit.CoAuthors)
	for i, parent := range commit.Parents {
		commit.Parents[i] = strings.Clone(parent)
		commit.Parent = commit.Parents[0]
	}
	for i, p := range commit.CoAuthors {
		commit.CoAuthors[i] = Person{Name: strings.Clone(p.Name), Email: strings.Clone(p.Email)}
	}
	return commit
}
