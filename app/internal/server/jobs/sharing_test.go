package jobs

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

func TestMergesWaitForNoOtherJob(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool, queues := exec.NewPool(1), map[string]bool{}
		for _, next := range []struct {
			args interface {
				river.JobArgs
				river.JobArgsWithInsertOpts
			}
			running int
		}{{PlanArgs{}, 1}, {PlanArgs{Replaces: 1}, 1}, {driftArgs{}, 1}, {ApplyArgs{}, 2}, {RecordArgs{}, 3}} {
			go func() {
				_ = new(shareMiddleware).Work(t.Context(), &rivertype.JobRow{Kind: next.args.Kind()}, func(ctx context.Context) error {
					return pool.Do(ctx, func() error { <-ctx.Done(); return nil })
				})
			}()
			synctest.Wait()
			queue := next.args.InsertOpts().Queue
			if pool.Running() != next.running || queues[queue] {
				t.Errorf("%+v in queue %s, after %v: %d commands run, want %d", next.args, queue, queues, pool.Running(), next.running)
			}
			queues[queue] = true
		}
	})
}
