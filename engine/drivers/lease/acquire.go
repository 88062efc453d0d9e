package lease

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/engine/drivers/git"
)

// Acquire takes a lease for ttl: DefaultTTL if that is not positive, and at most MaxTTL. It returns *Held if another
// holder's lease is live, or if this process already holds it. A lease counts as dead only after this Leases has seen
// it unchanged for long enough, so the first call never takes one over. After losing a race, Acquire reads the lease
// again. If the remote does not store the lease, the error is ErrRace, ErrPushRejected or git.ErrUnreachable.
func (l *Leases) Acquire(ctx context.Context, key, op string, ttl time.Duration) (*Lease, error) {
	if ttl <= 0 {
		ttl = DefaultTTL
	}
	if ttl > MaxTTL {
		return nil, fmt.Errorf("taking lease %s: %s is longer than %s", key, ttl, MaxTTL)
	}
	if err := checkKey(key); err != nil {
		return nil, err
	}
	if !l.reserve(key) {
		return nil, &Held{Key: key, Op: op, Holder: l.holder}
	}
	x, err := l.acquireFree(ctx, key, op, ttl)
	// After losing a race, try again until the winner's push is visible, so that the error names the holder.
	for deadline := time.Now().Add(racePatience); errors.Is(err, ErrRace) && time.Now().Before(deadline) && pause(ctx) == nil; {
		x, err = l.acquire(ctx, key, op, ttl)
	}
	if err != nil {
		l.unreserve(key)
		return nil, err
	}
	return x, nil
}

// acquireFree tries to take the lease without a fetch, unless a holder was seen. That is safe, because the push fails if
// there is a holder.
func (l *Leases) acquireFree(ctx context.Context, key, op string, ttl time.Duration) (*Lease, error) {
	if !l.sawHolder(key) {
		if x, err := l.take(ctx, key, op, ttl, ""); !errors.Is(err, ErrRace) {
			return x, err
		}
	}
	return l.acquire(ctx, key, op, ttl)
}

func (l *Leases) acquire(ctx context.Context, key, op string, ttl time.Duration) (*Lease, error) {
	at, err := l.look(ctx, key)
	if err != nil {
		return nil, err
	}
	// A record with this holder's name is left from a push whose response was lost, and may be replaced at once.
	if left := l.observe(key, at); left > 0 && at.record.Holder != l.holder {
		return nil, at.held(key, left)
	}
	return l.take(ctx, key, op, ttl, at.oid)
}

// take replaces the lease old with a new one of this holder.
func (l *Leases) take(ctx context.Context, key, op string, ttl time.Duration, old string) (*Lease, error) {
	who, err := l.clone.Identity(ctx)
	if err != nil {
		return nil, fmt.Errorf("taking lease %s: %w", key, err)
	}
	now := l.clock.Wall()
	x := &Lease{leases: l, key: key, ttl: ttl, who: who, until: l.clock.Mono() + ttl, record: Record{
		Op: op, Holder: l.holder, Token: uuid.NewString(), AcquiredAt: stamp(now), ExpiresAt: stamp(now.Add(ttl)),
	}}
	x.oid, err = l.store(ctx, x.record, who)
	if err != nil {
		return nil, fmt.Errorf("taking lease %s: %w", key, err)
	}
	if err := l.put(ctx, key, old, x.oid); err != nil {
		return nil, fmt.Errorf("taking lease %s: %w", key, err)
	}
	return x, nil
}

func (at standing) held(key string, left time.Duration) *Held {
	return &Held{
		Key: key, Op: at.record.Op, Holder: at.record.Holder,
		Since: at.record.AcquiredAt, ExpiresAt: at.record.ExpiresAt, Dead: left,
	}
}

// Read returns the current record of a lease, expired or not, or nil if there is none. It also starts the time after
// which an unchanged lease counts as dead; see Acquire.
func (l *Leases) Read(ctx context.Context, key string) (*Record, error) {
	at, err := l.look(ctx, key)
	if err != nil {
		return nil, err
	}
	l.observe(key, at)
	if at.oid == "" {
		return nil, nil //nolint:nilnil // no lease is an answer
	}
	if at.bad != nil {
		return nil, fmt.Errorf("reading lease %s: %w", key, at.bad)
	}
	return &at.record, nil
}

// Unlock removes the lease of a dead holder; a live one is *Held, and a lease
// that is not there is no error.
func (l *Leases) Unlock(ctx context.Context, key string) error {
	at, err := l.look(ctx, key)
	if err != nil {
		return err
	}
	if left := l.observe(key, at); left > 0 {
		return at.held(key, left)
	}
	if at.oid == "" {
		return nil
	}
	if err := l.put(ctx, key, at.oid, ""); err != nil {
		return fmt.Errorf("unlocking %s: %w", key, err)
	}
	return nil
}

// Lease is one lease held by this process. Its methods may be called
// concurrently.
type Lease struct {
	leases *Leases
	key    string
	ttl    time.Duration
	who    git.Person // read once, so that a renewal never waits for the forge's API

	mu     sync.Mutex
	record Record
	oid    string        // of record
	until  time.Duration // when it expires, by this process's monotonic clock
	ended  bool
}

// check fetches the lease's ref, and returns an error unless it still holds this lease.
func (x *Lease) check(ctx context.Context) (standing, error) {
	at, err := x.leases.look(ctx, x.key)
	if err != nil {
		return standing{}, err
	}
	if err := x.same(at); err != nil {
		x.until = 0 // a lost lease stays lost
		return at, err
	}
	return at, nil
}

// Refspec fetches what Verify reads.
func (x *Lease) Refspec() string { return refspecOf(x.key) }

// Verify is Live, and also checks that the remote had this lease when Refspec was last fetched.
func (x *Lease) Verify(ctx context.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.live(); err != nil {
		return err
	}
	at, err := x.leases.fetched(ctx, x.key)
	if err == nil && x.same(at) != nil { // fetch again before deciding that the lease is lost
		_, err = x.check(ctx)
	}
	return err
}

// Live returns ErrLost if the lease was not renewed in time, or has been found lost. No step may start then. It does
// not contact the remote, but waits for a renewal that is under way.
func (x *Lease) Live() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.live()
}

func (x *Lease) live() error {
	if x.ended {
		return fmt.Errorf("lease %s: %w: it was released", x.key, ErrLost)
	}
	if x.leases.clock.Mono() >= x.until {
		return fmt.Errorf("lease %s: %w: it was not renewed in time", x.key, ErrLost)
	}
	return nil
}

func (x *Lease) same(at standing) error {
	switch {
	case at.oid == "":
		return fmt.Errorf("lease %s: %w: it was deleted", x.key, ErrLost)
	case at.bad != nil || at.record.Holder != x.record.Holder || at.record.Token != x.record.Token:
		return fmt.Errorf("lease %s: %w: %s holds it", x.key, ErrLost, at.record.Holder)
	}
	return nil
}

// Renew extends the lease to its ttl from now. The lease must be live and still this holder's. A holder that cannot
// renew must start no new step.
func (x *Lease) Renew(ctx context.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.live(); err != nil {
		return err
	}
	wall, mono := x.leases.clock.Wall(), x.leases.clock.Mono()
	next := x.record
	next.RenewedAt, next.ExpiresAt = stamp(wall), stamp(wall.Add(x.ttl))
	oid, err := x.leases.store(ctx, next, x.who)
	if err != nil {
		return fmt.Errorf("renewing lease %s: %w", x.key, err)
	}
	switch err := x.replace(ctx, oid); {
	case errors.Is(err, ErrLost):
		return err
	case err != nil:
		return fmt.Errorf("renewing lease %s: %w", x.key, err)
	}
	x.record, x.oid, x.until = next, oid, mono+x.ttl
	return nil
}

// replace moves the lease's ref to oid, or deletes it for "". The push itself checks that the remote still has the lease,
// so replace fetches only after a conflict, which a renewal whose response was lost may also cause.
func (x *Lease) replace(ctx context.Context, oid string) error {
	if x.leases.clone.Remote() != "" {
		if err := x.leases.put(ctx, x.key, x.oid, oid); !errors.Is(err, ErrRace) {
			return err
		}
	}
	at, err := x.check(ctx)
	if err != nil {
		return err
	}
	if err = x.leases.put(ctx, x.key, at.oid, oid); errors.Is(err, ErrRace) {
		if _, lost := x.check(ctx); errors.Is(lost, ErrLost) {
			return lost
		}
	}
	return err
}

// Release gives up the lease. This Lease cannot be used afterwards, even after an error. A lease that could not be
// removed expires by itself.
func (x *Lease) Release(ctx context.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.ended {
		return nil
	}
	x.ended = true
	defer x.leases.unreserve(x.key)
	if err := x.replace(ctx, ""); err != nil {
		return fmt.Errorf("releasing lease %s: %w", x.key, err)
	}
	return nil
}

// ReleaseWith lets push release the lease together with another write, by deleting ref if that holds
// expected. ref is "" if the lease is lost. It returns what push reports; after false, the lease is unchanged.
func (x *Lease) ReleaseWith(ctx context.Context, push func(ref, expected string) (deleted bool)) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.live() != nil {
		return push("", "")
	}
	x.ended = push(refOf(x.key), x.oid)
	if x.ended {
		x.leases.track(ctx, x.key, x.oid, "")
		x.leases.unreserve(x.key)
	}
	return x.ended
}
