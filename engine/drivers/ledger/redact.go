package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
)

// RedactionsDir has a record for each rewrite that removed a value.
const RedactionsDir = "_redactions"

// A file whose name is a hash of its content is wrapped once it is redacted. No reader takes it for the
// original, and no write replaces it, which would bring the value back.
const wrapStart, wrapEnd = `{"redacted": `, "}\n"

// Wrap marks JSON as redacted.
func Wrap(data []byte) []byte { return slices.Concat([]byte(wrapStart), data, []byte(wrapEnd)) }

// Unwrap reverses Wrap. Other data is returned as it is.
func Unwrap(data []byte) (inner []byte, wrapped bool) {
	if inner, wrapped = bytes.CutPrefix(data, []byte(wrapStart)); wrapped {
		inner = bytes.TrimSuffix(inner, []byte(wrapEnd))
	}
	return inner, wrapped
}

// Vouching returns the snapshot for an audit, in which some redacted files stand for their originals.
func (s *Snapshot) Vouching(paths map[string]bool) *Snapshot {
	next := *s
	next.vouched = paths
	return &next
}

// Vouched reports whether Vouching named a file.
func (s *Snapshot) Vouched(path string) bool { return s.vouched[path] }

func (s *Snapshot) isRedacted(path string) bool {
	if records, _ := s.List(RedactionsDir); len(records) == 0 {
		return false
	}
	data, _, _ := s.Read(path) // the later write reports a read error
	_, wrapped := Unwrap(data)
	return wrapped
}

// Redact replaces the whole branch with the history that r rewrites, plus one commit that adds the file that record
// returns. If that file has no path, nothing changes. The caller then runs Accept.
func (l *Ledger) Redact(ctx context.Context, snap *Snapshot, r git.Rewriter, record func() (File, error)) error {
	at, err := l.followLocked(ctx)
	if err != nil {
		return err
	}
	if at.tip != snap.tip {
		return errMovedOn
	}
	tip, err := l.clone.Rewrite(ctx, localRef, r)
	if err != nil {
		return err
	}
	file, err := record()
	if err != nil || file.Path == "" {
		return err
	}
	base, err := l.at(ctx, tip)
	if err != nil {
		return err
	}
	tree, treeErr := l.clone.WriteTree(ctx, base.tree, map[string][]byte{file.Path: file.Content})
	who, err := l.clone.Identity(ctx)
	if err := errors.Join(treeErr, err); err != nil {
		return err
	}
	who = git.Person{Name: r.Text(who.Name), Email: r.Text(who.Email)}
	by := git.Signature{Person: who, At: l.now()}
	commit, err := l.clone.WriteCommit(git.CommitSpec{Tree: tree, Parents: []string{tip}, Author: by, Committer: by, Message: skippingCI("Redaction record")})
	if err != nil {
		return err
	}
	if l.clone.Remote() == "" {
		return l.move(ctx, git.Move{Ref: localRef, Old: at.local, New: commit})
	}
	if err = l.push(ctx, at, commit); errors.Is(err, errAgain) {
		return errMovedOn
	}
	return err
}

var errMovedOn = errors.New("the ledger got a new record meanwhile, so nothing was changed; run the command again")

// Purged says what Accept did about the history from before a redaction.
type Purged struct {
	Done bool
	// Holders are the refs, other than the ledger's, that still reach that history.
	Holders []string
}

// Accept takes the ledger as the remote has it now, even if it vanished, went back or diverged.
// Without a remote it takes the local branch. The branch that it replaces is kept under
// refs/chant/ledger-before-accept, unless it lacks a redaction: history from before a redaction is deleted from the clone.
func (l *Ledger) Accept(ctx context.Context) (Purged, error) {
	refs := []string{localRef, seenRef, seenLocalRef}
	if l.clone.Remote() != "" {
		refs = append(refs, l.remoteRef())
	}
	former, err := l.clone.Former(ctx, append(refs, setAsideRef)...)
	if err == nil {
		err = l.accept(ctx)
	}
	if err != nil {
		return Purged{}, err
	}
	tip, wanted, err := l.redactionsAt(ctx, localRef)
	if err != nil || len(wanted) == 0 {
		return Purged{}, err
	}
	aside, had, err := l.redactionsAt(ctx, setAsideRef)
	if err == nil && len(had) < len(wanted) {
		err = l.move(ctx, git.Move{Ref: setAsideRef, Old: aside})
	}
	var unredacted []string
	for i := 0; i < len(former) && err == nil; i++ {
		var snap *Snapshot
		if snap, err = l.at(ctx, former[i]); err == nil {
			had, err = snap.List(RedactionsDir)
		}
		if len(had) < len(wanted) {
			unredacted = append(unredacted, former[i])
		}
	}
	if err != nil || len(unredacted) == 0 {
		return Purged{}, err
	}
	holders, err := l.clone.Purge(ctx, unredacted, tip, refs...)
	if err != nil {
		return Purged{}, fmt.Errorf("the ledger is accepted, but its history from before the redaction may still be in %s; delete that clone: %w", l.clone.Dir(), err)
	}
	return Purged{Done: true, Holders: holders}, nil
}

func (l *Ledger) redactionsAt(ctx context.Context, ref string) (tip string, names []string, err error) {
	if tip, err = l.clone.Ref(ctx, ref); err != nil {
		return "", nil, err
	}
	snap, err := l.at(ctx, tip)
	if err == nil {
		names, err = snap.List(RedactionsDir)
	}
	return tip, names, err
}
