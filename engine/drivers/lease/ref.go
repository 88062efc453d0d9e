package lease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git"
)

// standing is the current value of a lease's ref.
type standing struct {
	oid string // from the remote, or local if there is no remote; "" for none
	// record is what oid holds; bad says why it could not be read.
	record Record
	bad    error
}

func refOf(key string) string  { return "refs/chant/lease/" + key }
func sideOf(key string) string { return "refs/chant/lease-remote/" + key }

// look fetches and reads the current record of a key. The remote's record is fetched into a side ref, never onto the
// local lease ref.
func (l *Leases) look(ctx context.Context, key string) (standing, error) {
	if err := checkKey(key); err != nil {
		return standing{}, err
	}
	if l.clone.Remote() != "" {
		if err := l.clone.Fetch(ctx, refspecOf(key)); err != nil {
			return standing{}, fmt.Errorf("reading lease %s: %w", key, err)
		}
	}
	return l.fetched(ctx, key)
}

// refspecOf returns the refspec that fetches a key's lease. It is a pattern, so that a missing lease is no error and its
// side ref is pruned.
func refspecOf(key string) string { return "+" + refOf(key) + "*:" + sideOf(key) + "*" }

// fetched is look without the fetch.
func (l *Leases) fetched(ctx context.Context, key string) (standing, error) {
	counts := refOf(key)
	if l.clone.Remote() != "" {
		counts = sideOf(key)
	}
	oid, err := l.clone.Ref(ctx, counts)
	if err != nil {
		return standing{}, fmt.Errorf("reading lease %s: %w", key, err)
	}
	at := standing{oid: oid}
	if oid == "" {
		return at, nil
	}
	data, err := l.load(ctx, oid)
	if err != nil {
		return standing{}, fmt.Errorf("reading lease %s: %w", key, err)
	}
	at.record, at.bad = parseRecord(data)
	return at, nil
}

// put replaces the key's lease, if it is still old, with oid; "" means none. The error is ErrRace,
// ErrPushRejected, or wraps git.ErrUnreachable when it is not known what the remote holds.
func (l *Leases) put(ctx context.Context, key, old, oid string) error {
	if l.clone.Remote() == "" {
		err := l.move(ctx, git.Move{Ref: refOf(key), Old: old, New: oid})
		if errors.Is(err, git.ErrRefMoved) {
			return fmt.Errorf("%w: %w", ErrRace, err)
		}
		return err
	}
	err := l.clone.PushRef(ctx, oid, refOf(key), old)
	var rejected *git.Rejected
	stale := errors.As(err, &rejected) && rejected.Stale
	// A push may have landed without an answer, or be refused because the transport
	// sent it twice. After "stale info", git has sent nothing.
	sent := stale && !strings.Contains(rejected.Reason, "stale info") || errors.Is(err, git.ErrUnreachable)
	switch {
	case err == nil, sent && l.landed(ctx, key, oid):
		l.track(ctx, key, old, oid)
		return nil
	case stale:
		return fmt.Errorf("%w: %w", ErrRace, err)
	case rejected != nil:
		return fmt.Errorf("%w: %w", ErrPushRejected, err)
	}
	return err
}

// track moves the side ref, the local copy of the remote's lease ref, after a push. That saves the next fetch work, and
// that fetch corrects a failure.
func (l *Leases) track(ctx context.Context, key, old, oid string) {
	if side, err := l.clone.Ref(ctx, sideOf(key)); err == nil && side == old {
		_ = l.clone.MoveRefs(ctx, git.Move{Ref: sideOf(key), Old: old, New: oid})
	}
}

// landed reports whether the remote accepted a push whose response was lost.
func (l *Leases) landed(ctx context.Context, key, oid string) bool {
	at, err := l.look(ctx, key)
	return err == nil && at.oid == oid
}

// lockPatience is how long another git process's lock is waited out.
const lockPatience = 2 * time.Second

// racePatience is how long whoever lost a race looks for the lease of the other one.
const racePatience = 10 * time.Second

// move moves one ref and waits for a lock file that somebody else may be about
// to remove.
func (l *Leases) move(ctx context.Context, m git.Move) error {
	for deadline := time.Now().Add(lockPatience); ; {
		err := l.clone.MoveRefs(ctx, m)
		if !errors.Is(err, git.ErrStaleLock) || time.Now().After(deadline) {
			return err
		}
		if ended := pause(ctx); ended != nil {
			return errors.Join(err, ended)
		}
	}
}

// pause sleeps for a short random time. It returns an error if the context ends first.
func pause(ctx context.Context) error {
	timer := time.NewTimer(20*time.Millisecond + rand.N(60*time.Millisecond)) //nolint:gosec // spreads writers, guards nothing
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
