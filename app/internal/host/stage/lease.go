package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// leaseTTL is how long a dead holder blocks an environment.
const leaseTTL = 5 * time.Minute

// WithLease runs do while it holds an environment's lease. The error is a *lease.Held if another
// run has it.
func (*Stage) WithLease(ctx context.Context, client *repository.Client, env, projectName string, do func(*lease.Lease) error) error {
	return new(SharedLease).With(ctx, client, env, projectName, do)
}

// SharedLease is the lease of one environment, which several applies of a process hold together. The first takes
// it and the last releases it, so other hosts stay excluded.
type SharedLease struct {
	mu      sync.Mutex
	users   int
	held    *lease.Lease
	release func()
}

// With is [Stage.WithLease] for one of the applies. If s is nil, nothing shares the lease.
func (s *SharedLease) With(ctx context.Context, client *repository.Client, env, projectName string, do func(*lease.Lease) error) error {
	s = cmp.Or(s, new(SharedLease))
	held, err := s.join(ctx, client, env, projectName)
	if err != nil {
		return err
	}
	defer s.leave()
	return do(held)
}

func (s *SharedLease) join(ctx context.Context, client *repository.Client, env, projectName string) (*lease.Lease, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := project.LeaseKey(env, projectName)
	if s.held != nil {
		if s.held.Live() != nil { // it can be taken again when the running steps have ended
			return nil, &lease.Held{Key: key, Holder: "an apply of this server that has lost it"}
		}
		s.users++
		return s.held, nil
	}
	held, err := client.Leases.Acquire(ctx, key, "apply-"+env, leaseTTL)
	if other, ok := errors.AsType[*lease.Held](err); ok {
		return nil, other
	}
	if err != nil {
		return nil, fmt.Errorf("taking the lease %s: %w", key, err)
	}
	ctx = context.WithoutCancel(ctx) // steps outlive a cancelled job, and so must the lease
	stop := keepRenewed(ctx, held.Renew, leaseTTL/3)
	s.users, s.held, s.release = s.users+1, held, func() { stop(); _ = held.Release(ctx) }
	return held, nil
}

func (s *SharedLease) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users--; s.users == 0 && s.held != nil {
		s.drop()
	}
}

func (s *SharedLease) drop() {
	s.release()
	s.held, s.release = nil, nil
}

// WriteLast is the last ledger update of an apply. If no other apply shares the lease, the same push releases
// it, because forges limit how often a repository is pushed to. If s is nil, it is an ordinary update.
func (s *SharedLease) WriteLast(ctx context.Context, l *ledger.Ledger, message string, decide ledger.Decide) (written ledger.Written, err error) {
	if s == nil {
		return l.UpdateFetched(ctx, message, decide)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users != 1 || s.held == nil {
		return l.UpdateFetched(ctx, message, decide)
	}
	push := func(ref, expected string) bool {
		written, err = l.UpdateAndDelete(ctx, message, decide, ref, expected)
		return written.Deleted
	}
	if s.held.ReleaseWith(ctx, push) {
		s.drop()
	}
	return written, err
}

// keepRenewed renews a lease until stop is called, and retries failures. It never interrupts work:
// each step checks the lease before it starts.
func keepRenewed(ctx context.Context, renew func(context.Context) error, every time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for wait := every; ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait):
			}
			once, done := context.WithTimeout(ctx, every)
			err := renew(once)
			done()
			if errors.Is(err, lease.ErrLost) {
				return
			}
			if wait = every; err != nil {
				wait = every / 10
			}
		}
	}()
	return func() { cancel(); <-ended }
}
