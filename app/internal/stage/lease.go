package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
)

// leaseTTL is how long a dead holder blocks an environment.
const leaseTTL = 5 * time.Minute

// WithLease runs do while it holds an environment's lease. The error is a *lease.Held if another
// run has it.
func (st *Stage) WithLease(ctx context.Context, site *repository.Site, env, member string, do func(*lease.Lease) error) error {
	key := project.LeaseKey(env, member)
	held, err := site.Leases.Acquire(ctx, key, "apply-"+env, leaseTTL)
	if other, ok := errors.AsType[*lease.Held](err); ok {
		return other
	}
	if err != nil {
		return fmt.Errorf("taking the lease %s: %w", key, err)
	}
	defer func() { _ = held.Release(context.WithoutCancel(ctx)) }()
	// Steps outlive a cancelled job, and so must the lease.
	defer keepRenewed(context.WithoutCancel(ctx), held.Renew, leaseTTL/3)()
	return do(held)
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
