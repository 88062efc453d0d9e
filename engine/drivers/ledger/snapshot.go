package ledger

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// Snapshot is the ledger at one tip: what it answers never changes, whatever is
// written meanwhile. It may be used concurrently and is good for as long as the
// context it was made with.
type Snapshot struct {
	ctx   context.Context //nolint:containedctx // the contract's Read and List take none
	clone *git.Clone
	tip   string
	tree  string
	added map[string][]byte // by writers before this one in the same group

	// restored, ignored and copied correct what others wrote; see OpenSealed.
	restored map[string][]byte
	ignored  map[string]bool
	copied   map[string]bool

	vouched map[string]bool // see Vouching
}

// Snapshot fetches, refuses a ledger that can't be trusted, and pins the tip.
// git.ErrUnreachable, ErrDiverged and ErrRewound mean that nothing is known of what
// was approved; a ledger that is not there yet reads as empty.
func (l *Ledger) Snapshot(ctx context.Context) (*Snapshot, error) {
	return l.pinned(ctx, l.sync)
}

// Offline is the ledger as the clone last fetched it. It changes no ref, and has no local writes
// that were not pushed.
func (l *Ledger) Offline(ctx context.Context) (*Snapshot, error) {
	ref := localRef
	if l.clone.Remote() != "" {
		ref = l.remoteRef()
	}
	tip, err := l.clone.Ref(ctx, ref)
	if err != nil {
		return nil, fmt.Errorf("reading the ledger: %w", err)
	}
	return l.believed(ctx, tip)
}

// Fetched is Snapshot without the fetch, for a caller that has just fetched Refspec.
func (l *Ledger) Fetched(ctx context.Context) (*Snapshot, error) {
	return l.pinned(ctx, l.moveOn)
}

// Before returns the ledger as it was before one of its commits.
func (l *Ledger) Before(ctx context.Context, commit string) (*Snapshot, error) {
	parent, err := l.clone.Resolve(ctx, commit+"^")
	if err != nil && !errors.Is(err, git.ErrUnknownRevision) { // the first commit has no parent
		return nil, fmt.Errorf("reading the ledger: %w", err)
	}
	return l.at(ctx, parent)
}

func (l *Ledger) pinned(ctx context.Context, look func(context.Context) (state, error)) (*Snapshot, error) {
	s, err := look(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the ledger: %w", err)
	}
	return l.believed(ctx, s.tip)
}

func (l *Ledger) at(ctx context.Context, tip string) (*Snapshot, error) {
	s := &Snapshot{ctx: ctx, clone: l.clone, tip: tip}
	if tip == "" {
		return s, nil
	}
	var err error
	s.tree, err = l.clone.TreeOf(ctx, tip)
	if err != nil {
		return nil, fmt.Errorf("reading the ledger: %w", err)
	}
	return s, nil
}

// Tip is the commit the snapshot reads from, "" for a ledger that is not there.
func (s *Snapshot) Tip() string { return s.tip }

// Read returns a file's content; a file that is not there is no error.
func (s *Snapshot) Read(path string) ([]byte, bool, error) {
	if content, found := s.added[path]; found {
		return slices.Clone(content), true, nil
	}
	if content, found := s.restored[path]; found {
		return slices.Clone(content), true, nil
	}
	if s.copied[path] {
		return s.Read(custody.CopyPath(path))
	}
	if s.tree == "" || s.ignored[path] {
		return nil, false, nil
	}
	content, found, err := s.clone.ReadTreeFile(s.ctx, s.tree, path)
	if err != nil {
		return nil, false, fmt.Errorf("reading %s on %s: %w", path, Branch, err)
	}
	return content, found, nil
}

// List names what a directory holds, sorted; a directory in it ends in "/". A
// directory that is not there is empty. "" is the root.
func (s *Snapshot) List(dir string) ([]string, error) { return s.ListFrom(dir, "") }

// ListFrom is List for the names that begin with start.
func (s *Snapshot) ListFrom(dir, start string) ([]string, error) {
	dir = strings.Trim(dir, "/")
	entries, _, err := s.clone.ListSubtreeFrom(s.ctx, s.tree, dir, start)
	if err != nil {
		return nil, fmt.Errorf("listing %s on %s: %w", dir, Branch, err)
	}
	prefix := ""
	if dir != "" {
		prefix = dir + "/"
	}
	names := map[string]bool{}
	for _, e := range entries {
		if s.ignored[e.Path] {
			continue
		}
		name := strings.TrimPrefix(e.Path, prefix)
		if e.Type == "tree" {
			name += "/"
		}
		names[name] = true
	}
	for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(s.added)), maps.Keys(s.restored)) {
		if rest, below := strings.CutPrefix(path, prefix); below && strings.HasPrefix(rest, start) {
			if first, _, deeper := strings.Cut(rest, "/"); deeper {
				names[first+"/"] = true
			} else {
				names[first] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// with is the same tip seen after files were added to it.
func (s *Snapshot) with(ctx context.Context, added map[string][]byte) *Snapshot {
	next := *s
	next.ctx, next.added = ctx, maps.Clone(added)
	return &next
}
