package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine/drivers/lease"
)

// lookAgain is how often a lease that somebody holds is read.
const lookAgain = 10 * time.Second

// whenFree calls do, which takes a lease, and waits while that lease has a holder that may be dead. A killed run leaves
// its lease behind, and a new command cannot know how long ago. A live holder renews the lease, which ends the wait.
func (h *Host) whenFree(ctx context.Context, do func() error) error {
	var first *lease.Held
	for {
		err := do()
		held, ok := errors.AsType[*lease.Held](err)
		switch {
		case !ok, held.Dead <= 0:
			return err
		case first == nil:
			first = held
			h.out().progress(fmt.Sprintf("%v; taking it over in %s unless its holder renews it", held, held.Dead.Round(time.Second)))
		case held.Holder != first.Holder || held.ExpiresAt != first.ExpiresAt:
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(held.Dead, lookAgain)):
		}
	}
}
