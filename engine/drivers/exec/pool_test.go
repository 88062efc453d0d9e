package exec

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// planRoots plans roots as a job does: four at a time, each with three commands. It returns the time taken.
func planRoots(ctx context.Context, pool *Pool, roots int, command time.Duration) time.Duration {
	start, next := time.Now(), make(chan struct{}, roots)
	for range roots {
		next <- struct{}{}
	}
	close(next)
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range next {
				for range 3 {
					_ = pool.Do(ctx, func() error { time.Sleep(command); return nil })
					time.Sleep(10 * time.Millisecond)
				}
			}
		})
	}
	all.Wait()
	return time.Since(start)
}

func TestASmallShareWaitsOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool(2)
		var large sync.WaitGroup
		for range 2 {
			large.Go(func() {
				if took := planRoots(WithShare(t.Context()), pool, 200, time.Minute); took < 595*time.Minute || took > 605*time.Minute {
					t.Errorf("200 roots took %s with half of the pool", took)
				}
			})
		}
		time.Sleep(10*time.Minute + time.Second)
		if took := planRoots(WithShare(t.Context()), pool, 1, time.Second); took > time.Minute+3*time.Second {
			t.Errorf("one root took %s", took)
		}
		large.Wait()
	})
}

func TestALargeShareProgressesBesideEndlessOthers(t *testing.T) {
	t.Parallel()
	for name, share := range map[string]func(context.Context) context.Context{"small": WithShare, "urgent": WithUrgentShare} {
		synctest.Test(t, func(t *testing.T) {
			pool := NewPool(1)
			ctx, stop := context.WithTimeout(t.Context(), time.Hour)
			var others sync.WaitGroup
			for range 3 {
				others.Go(func() {
					for ctx.Err() == nil {
						planRoots(share(ctx), pool, 1, time.Second)
					}
				})
			}
			time.Sleep(time.Second)
			if took := planRoots(WithShare(t.Context()), pool, 20, time.Second); took > 15*time.Minute {
				t.Errorf("20 roots took %s beside %s shares", took, name)
			}
			stop()
			others.Wait()
		})
	}
}

func TestALongSequenceDoesNotKeepItsSlot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool, chain := NewPool(1), WithShare(t.Context())
		var done sync.WaitGroup
		done.Go(func() {
			for range 100 {
				planRoots(chain, pool, 1, time.Second)
			}
		})
		time.Sleep(time.Second / 2)
		if took := planRoots(WithShare(t.Context()), pool, 1, time.Second); took > 20*time.Second {
			t.Errorf("one root took %s", took)
		}
		done.Wait()
	})
}

func TestUrgentSharesDoNotWaitForOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool(2)
		block := func(ctx context.Context, want int) {
			t.Helper()
			for range 5 {
				go func() { _ = pool.Do(ctx, func() error { <-ctx.Done(); return nil }) }()
			}
			if synctest.Wait(); pool.Running() != want {
				t.Errorf("%d children run, want %d", pool.Running(), want)
			}
		}
		block(WithShare(t.Context()), 2)
		block(WithUrgentShare(t.Context()), 4)
		block(WithUrgentShare(t.Context()), 5)
		block(WithShare(t.Context()), 5)
	})
}

func TestALaterContextCanHaveTheSameShare(t *testing.T) {
	t.Parallel()
	first := WithShare(t.Context())
	later := SameShare(first)(WithShare(t.Context()))
	if later.Value(shareKey{}) != first.Value(shareKey{}) {
		t.Error("the later context has a share of its own, so it would wait for the slot that the first has kept")
	}
}
