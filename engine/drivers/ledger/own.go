package ledger

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// corrections undo the changes to the ledger that the server (see OpenSealed) does not accept from other writers. Its
// next commit stores them, so a commit with its seal needs only the corrections that its custody.Claims list.
type corrections struct {
	tip, accepted   string // the commits that they were computed for
	restored        map[string][]byte
	ignored, copied map[string]bool
}

// believed returns the snapshot of a tip, without the changes by other writers that this one rejects.
func (l *Ledger) believed(ctx context.Context, tip string) (*Snapshot, error) {
	snap, err := l.at(ctx, tip)
	if err != nil || l.key == nil || tip == "" {
		return snap, err
	}
	c, err := l.correctionsAt(ctx, snap)
	if err != nil {
		return nil, err
	}
	snap.restored = c.restored
	snap.ignored = c.ignored
	snap.copied = c.copied
	return snap, nil
}

func (l *Ledger) correctionsAt(ctx context.Context, snap *Snapshot) (*corrections, error) {
	last := l.corrected.Load()
	if last != nil && last.tip == snap.tip && last.accepted == snap.tip {
		return last, nil
	}
	tip, err := l.clone.Commit(ctx, snap.tip)
	if err != nil {
		return nil, err
	}
	accepted, err := l.acceptedFor(ctx, tip)
	if err != nil {
		return nil, err
	}
	if last != nil && last.tip == snap.tip && last.accepted == accepted {
		return last, nil
	}
	trusted, err := l.newestTrusted(ctx, tip, accepted)
	if err != nil {
		return nil, err
	}
	c, err := l.correct(ctx, trusted, snap)
	if err != nil {
		return nil, err
	}
	c.tip = snap.tip
	c.accepted = accepted
	l.corrected.Store(c)
	return c, nil
}

// acceptedFor returns a commit whose content is trusted without checks: the tip if it has this writer's seal, or else
// the one stored in Accepted.
func (l *Ledger) acceptedFor(ctx context.Context, tip git.Commit) (string, error) {
	sealed, err := l.isSealed(ctx, tip)
	if err != nil || sealed {
		return tip.SHA, err
	}
	accepted, known, err := l.accepted.Load(ctx)
	if !known { // none is stored yet; the next fetch stores this tip
		return tip.SHA, err
	}
	return accepted, err
}

// newestTrusted returns the newest commit up to a tip that is sealed or accepted, or "". It follows every parent,
// because a merge can take that commit off the first parents.
func (l *Ledger) newestTrusted(ctx context.Context, tip git.Commit, accepted string) (string, error) {
	var newest git.Commit
	seen := map[string]bool{}
	for queue := []string{tip.SHA}; len(queue) > 0; queue = queue[1:] {
		if seen[queue[0]] {
			continue
		}
		seen[queue[0]] = true
		c, err := l.clone.Commit(ctx, queue[0])
		if err != nil {
			return "", err
		}
		sealed, err := l.isSealed(ctx, c)
		if err != nil {
			return "", err
		}
		if !sealed && c.SHA != accepted {
			queue = append(queue, c.Parents...)
			continue
		}
		later, err := l.follows(ctx, c, newest)
		if err != nil {
			return "", err
		}
		if later {
			newest = c
		}
	}
	return newest.SHA, nil
}

// follows reports whether a trusted commit is newer than another, which may be zero. It compares their parents,
// because anyone can copy a sealed commit, but not give it another parent.
func (l *Ledger) follows(ctx context.Context, c, other git.Commit) (bool, error) {
	switch {
	case other.SHA == "":
		return true, nil
	case c.Parent == "", c.Parent == other.Parent:
		return false, nil
	case other.Parent == "":
		return true, nil
	}
	return l.clone.IsAncestor(ctx, other.Parent, c.Parent)
}

// correct returns the corrections for a tip, by replaying the commits between a trusted commit and that tip.
func (l *Ledger) correct(ctx context.Context, trusted string, tip *Snapshot) (*corrections, error) {
	base, err := l.at(ctx, trusted)
	if err != nil {
		return nil, err
	}
	claims, err := base.Claims()
	if err != nil {
		return nil, err
	}
	base.ignored = setOf(claims.Ignored)
	base.copied = setOf(claims.Copied)
	kept, err := l.replay(ctx, claims, base, tip.tip)
	if err != nil {
		return nil, err
	}
	c := &corrections{restored: map[string][]byte{}, ignored: setOf(claims.Ignored), copied: setOf(claims.Copied)}
	copies := map[string][]byte{}
	for path, want := range kept {
		have, haveErr := version(ctx, l.clone, tip.tip, path)
		had, _, hadErr := base.Read(path)
		if err := errors.Join(haveErr, hadErr); err != nil {
			return nil, err
		}
		delete(c.ignored, path)
		delete(c.copied, path)
		switch {
		case bytes.Equal(want, have):
		case want == nil:
			c.ignored[path] = true
		case have == nil, !custody.Leaves(path, want, have):
			c.restored[path] = want
		case base.copied[path] && bytes.Equal(want, had):
			c.copied[path] = true
		default:
			c.copied[path] = true
			copies[custody.CopyPath(path)] = want
		}
	}
	maps.Copy(c.restored, copies)
	if !maps.Equal(c.ignored, base.ignored) || !maps.Equal(c.copied, base.copied) {
		delete(c.ignored, custody.Path)
		claims.Ignored = slices.Sorted(maps.Keys(c.ignored))
		claims.Copied = slices.Sorted(maps.Keys(c.copied))
		c.restored[custody.Path] = claims.JSON()
	}
	return c, nil
}

// replay returns the accepted version of each file that only the server may write, and that was changed between a
// trusted snapshot and a tip.
func (l *Ledger) replay(ctx context.Context, claims custody.Claims, base *Snapshot, tip string) (map[string][]byte, error) {
	kept := map[string][]byte{}
	if base.tip == tip {
		return kept, nil
	}
	commits, err := l.clone.Commits(ctx, base.tip, tip)
	if err != nil {
		return nil, err
	}
	slices.Reverse(commits)
	// A merge can drop a change that the base has and its first parent never had, so also compare the tip with the
	// base.
	if slices.ContainsFunc(commits, func(c git.Commit) bool { return len(c.Parents) > 1 }) {
		commits = append(commits, git.Commit{SHA: tip, Parent: base.tip})
	}
	for _, commit := range commits {
		changes, err := l.Changes(ctx, commit, claims.Guards)
		if err != nil {
			return nil, err
		}
		for _, change := range changes {
			own, changed := kept[change.Path]
			if !changed {
				own, _, err = base.Read(change.Path)
			}
			if err != nil {
				return nil, err
			}
			kept[change.Path] = claims.Keep(own, change)
		}
	}
	return kept, nil
}

// Changes returns what a commit did to the files that wanted selects.
func (l *Ledger) Changes(ctx context.Context, c git.Commit, wanted func(path string) bool) ([]custody.Change, error) {
	paths, err := l.changedFiles(ctx, c)
	if err != nil {
		return nil, err
	}
	var changes []custody.Change
	for _, path := range paths {
		if !wanted(path) {
			continue
		}
		before, beforeErr := version(ctx, l.clone, c.Parent, path)
		after, afterErr := version(ctx, l.clone, c.SHA, path)
		if err := errors.Join(beforeErr, afterErr); err != nil {
			return nil, err
		}
		changes = append(changes, custody.Change{Path: path, Before: before, After: after})
	}
	return changes, nil
}

func (l *Ledger) changedFiles(ctx context.Context, c git.Commit) ([]string, error) {
	if c.Parent != "" {
		return l.clone.ChangedFiles(ctx, c.Parent, c.SHA)
	}
	return l.filesBelow(ctx, c.SHA, "")
}

func (l *Ledger) filesBelow(ctx context.Context, commit, dir string) ([]string, error) {
	entries, err := l.clone.ListTree(ctx, commit, dir)
	if err != nil {
		return nil, err
	}
	var paths []string
	for _, entry := range entries {
		below := []string{entry.Path}
		if entry.Type == "tree" {
			below, err = l.filesBelow(ctx, commit, entry.Path)
		}
		if err != nil {
			return nil, err
		}
		paths = append(paths, below...)
	}
	return paths, nil
}

// unreadable stands for the content of a link or an oversized file. No record parses from it.
const unreadable = "not a record"

// version returns a file of a commit, or nil if there is none.
func version(ctx context.Context, clone *git.Clone, commit, path string) ([]byte, error) {
	if commit == "" {
		return nil, nil
	}
	data, found, err := clone.ReadFile(ctx, commit, path)
	_, unfit := errors.AsType[*git.UnfitError](err)
	if unfit || found && len(data) == 0 {
		return []byte(unreadable), nil
	}
	return data, err
}

// withCorrections adds to a commit's files those that undo the rejected changes of other writers.
func (s *Snapshot) withCorrections(files map[string][]byte) (map[string][]byte, error) {
	if len(s.restored)+len(s.ignored)+len(s.copied) == 0 {
		return files, nil
	}
	all := map[string][]byte{}
	maps.Copy(all, s.restored)
	maps.Copy(all, files)
	claims, err := s.with(s.ctx, all).Claims()
	if err != nil {
		return nil, err
	}
	isWritten := func(path string) bool {
		_, written := all[path]
		return written
	}
	claims.Ignored = slices.DeleteFunc(claims.Ignored, isWritten)
	claims.Copied = slices.DeleteFunc(claims.Copied, isWritten)
	all[custody.Path] = claims.JSON()
	return all, nil
}

// Claims returns the environments whose records only the server may write.
func (s *Snapshot) Claims() (custody.Claims, error) {
	data, _, err := s.Read(custody.Path)
	if err != nil {
		return custody.Claims{}, err
	}
	return custody.Parse(data)
}

// Disbelieved returns the branch's version of a file if the snapshot rejects that version because of who wrote it.
// Otherwise it returns nil.
func (s *Snapshot) Disbelieved(path string) ([]byte, error) {
	if !s.ignored[path] && !s.copied[path] {
		return nil, nil
	}
	return version(s.ctx, s.clone, s.tip, path)
}

// Corrected reports whether the snapshot differs from the branch in a way that the next write will store.
func (s *Snapshot) Corrected() bool { return len(s.restored) > 0 }

func setOf(paths []string) map[string]bool {
	set := map[string]bool{}
	for _, path := range paths {
		set[path] = true
	}
	return set
}
