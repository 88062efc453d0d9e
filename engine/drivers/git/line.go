package git

import (
	"context"
	"slices"
	"sync"
)

// maxLines is how many branches' histories a clone remembers.
const maxLines = 4

// lineCache has the first-parent histories of a few branches, the most recently extended first.
type lineCache struct {
	mu    sync.Mutex
	lines [][]Commit
}

// Line returns all first parents of a tip, newest first. It reads only the commits that are new since
// an earlier call. The result is shared, so it must not be changed.
func (c *Clone) Line(ctx context.Context, tip string) ([]Commit, error) {
	tip, err := c.Resolve(ctx, tip)
	if err != nil {
		return nil, err
	}
	if c.repo.grafted() {
		return c.FirstParents(ctx, tip, Walk{})
	}
	c.history.lines.mu.Lock()
	defer c.history.lines.mu.Unlock()
	var newer []Commit
	for at := tip; len(c.history.lines.lines) > 0 && at != "" && len(newer) < maxNewer; {
		if line, found := c.history.lines.extend(newer, at); found {
			return line, nil
		}
		commit, ok := c.objects.readCommit(ctx, at)
		if !ok {
			break
		}
		newer = append(newer, detached(commit))
		at = commit.Parent
	}
	line, err := c.FirstParents(ctx, tip, Walk{})
	if err != nil {
		return nil, err
	}
	for i := range line {
		line[i] = detached(line[i])
	}
	return c.history.lines.add(line), nil
}

// maxNewer is how many commits are read one by one to reach a cached history.
const maxNewer = 8 * nearby

// extend returns the commits newer, followed by the cached history from the commit from. found is false unless from is
// near the tip of a cached history.
func (l *lineCache) extend(newer []Commit, from string) (_ []Commit, found bool) {
	for i, line := range l.lines {
		at := slices.IndexFunc(line[:min(len(line), maxNewer)], func(c Commit) bool { return c.SHA == from })
		switch {
		case at < 0:
			continue
		case len(newer) == 0:
			return line[at:], true
		case at == 0:
			l.lines = slices.Delete(l.lines, i, i+1)
		}
		return l.add(slices.Concat(newer, line[at:])), true
	}
	return nil, false
}

func (l *lineCache) add(line []Commit) []Commit {
	line = slices.Clip(line)
	l.lines = slices.Insert(l.lines[:min(len(l.lines), maxLines-1)], 0, line)
	return line
}
