package ledger

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine/drivers/git"
)

var errUnknown = errors.New("it is not known whether the remote accepted it")

// land makes a commit the ledger's tip: on the remote first, then here. errAgain
// says that nothing changed because the tip had moved.
func (l *Ledger) land(ctx context.Context, at state, commit string) (Written, error) {
	if l.clone.Remote() == "" {
		return l.landLocal(ctx, at, commit)
	}
	l.fault("push")
	deleted, err := l.pushBoth(ctx, at, commit)
	l.fault("pushed")
	switch {
	case err == nil:
		w := l.landed(ctx, at, commit)
		w.Deleted = deleted
		return w, nil
	case errors.Is(err, errAgain), at.assumed && errors.Is(err, errUnknown):
		return Written{}, err
	}
	if err := l.confirm(ctx, at); err != nil {
		return Written{}, err
	}
	if _, refused := git.Forbidden(err); l.clone.Owned() || at.remoteOnly || refused && at.mustPush {
		return Written{}, err
	}
	return l.keep(ctx, at, commit, err)
}

// pushBoth pushes a commit and deletes the ref at.deletion in the same push. If that fails for any reason, it pushes the
// commit alone.
func (l *Ledger) pushBoth(ctx context.Context, at state, commit string) (deleted bool, _ error) {
	if d := at.deletion; d.Ref != "" && l.clone.PushAndDelete(ctx, git.Move{Ref: localRef, Old: at.remote, New: commit}, d.Ref, d.Old) == nil {
		return true, nil
	}
	return false, l.push(ctx, at, commit)
}

// push sends a commit by its id. It gives nil only when the remote holds it.
func (l *Ledger) push(ctx context.Context, at state, commit string) error {
	err := l.clone.PushRef(ctx, commit, localRef, at.remote)
	var rejected *git.Rejected
	stale := errors.As(err, &rejected) && rejected.Stale
	if !stale && !errors.Is(err, git.ErrUnreachable) {
		return err
	}
	// The push may have landed: its answer was lost, or the transport sent it
	// twice and the second was refused because of the first.
	took, lookErr := l.remoteHolds(ctx, commit)
	switch {
	case lookErr != nil:
		return fmt.Errorf("%w: %w", errUnknown, errors.Join(err, lookErr))
	case took:
		return nil
	case stale:
		return fmt.Errorf("%w: %w", errAgain, err)
	}
	return err
}

func (l *Ledger) remoteHolds(ctx context.Context, commit string) (bool, error) {
	if err := l.fetch(ctx); err != nil {
		return false, err
	}
	remote, err := l.clone.Ref(ctx, l.remoteRef())
	if err != nil || remote == "" {
		return false, err
	}
	return l.clone.IsAncestor(ctx, commit, remote)
}

// landed moves the local refs after the remote has accepted a commit. If another process moved them meanwhile, that is
// harmless: the next read updates them from the remote.
func (l *Ledger) landed(ctx context.Context, at state, commit string) Written {
	err := l.move(ctx,
		git.Move{Ref: localRef, Old: at.local, New: commit},
		git.Move{Ref: seenRef, Old: at.seen, New: commit})
	l.fault("moved")
	w := Written{Tip: commit, Pushed: true}
	if err != nil && !errors.Is(err, git.ErrRefMoved) {
		w.Warning = fmt.Sprintf("the record is on %s, but the local copy could not be updated: %v", l.clone.Remote(), err)
	}
	return w
}

// keep moves the local branch to a commit that could not be pushed, and returns a warning that says so.
func (l *Ledger) keep(ctx context.Context, at state, commit string, cause error) (Written, error) {
	err := l.move(ctx, git.Move{Ref: localRef, Old: at.local, New: commit})
	if errors.Is(err, git.ErrRefMoved) {
		return Written{}, fmt.Errorf("%w: %w", errAgain, err)
	}
	if err != nil {
		return Written{}, err
	}
	return Written{Tip: commit, Warning: fmt.Sprintf("recorded here only, not on %s: %v", l.clone.Remote(), cause)}, nil
}

func (l *Ledger) landLocal(ctx context.Context, at state, commit string) (Written, error) {
	err := l.move(ctx,
		git.Move{Ref: localRef, Old: at.local, New: commit},
		git.Move{Ref: seenLocalRef, Old: at.seen, New: commit})
	l.fault("moved")
	if errors.Is(err, git.ErrRefMoved) {
		return Written{}, fmt.Errorf("%w: %w", errAgain, err)
	}
	return Written{Tip: commit}, err
}

// move moves local refs under the lock that this process's readers hold while they update the same refs.
func (l *Ledger) move(ctx context.Context, moves ...git.Move) error {
	l.refs.Lock()
	defer l.refs.Unlock()
	return l.clone.MoveRefs(ctx, moves...)
}
