package queue_test

import (
	"context"
	"testing"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestOnlyCrashesCountAgainstRunningJobs(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		c := client(t, d, func(context.Context, *river.Job[args]) error { return nil })
		insert(t, d, c, "job", nil)
		for i, step := range []struct {
			crash, onTrial bool
			want           int
		}{{false, false, 0}, {true, false, 1}, {false, false, 1}, {true, false, 2}, {true, false, 2}, {true, true, 3}, {true, false, 3}} {
			execute(t, d, `UPDATE river_job SET state = 'running', attempt = 1`)
			if d.Postgres != nil {
				execute(t, d, `UPDATE river_job SET attempted_by = '{gone}'`)
			}
			if step.crash {
				execute(t, d, `INSERT INTO replicas (id, seen_at) VALUES ('gone', 0)`)
			}
			r := replica(t, d)
			if step.onTrial {
				if err := r.SaveCrashes(t.Context(), 1, queue.Crashes{Count: 2, OnTrial: true}); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := r.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			job, err := c.JobGet(t.Context(), 1)
			if err != nil || queue.CrashesOf(job) != (queue.Crashes{Count: step.want}) {
				t.Fatalf("step %d: %+v, %v", i, job, err)
			}
			if err := r.Stop(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	})
}
