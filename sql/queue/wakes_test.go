package queue

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/riverqueue/river/riverdriver"

	"github.com/chant-bot/chant/sql/store"
)

// A commit wakes each queue once. Further commits before a queue has looked are merged, and none is lost.
func TestACommitWakesEveryQueue(t *testing.T) {
	t.Parallel()
	d, err := store.Open(t.Context(), filepath.Join(t.TempDir(), "chant.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	driver := newPollDriver(d, []string{"plan", "settle"})
	heard := driver.GetListener(nil)
	commit := func() {
		t.Helper()
		if err := d.InLazyTx(t.Context(), func(*sql.Tx) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	next := func() string {
		t.Helper()
		n, err := heard.WaitForNotification(t.Context())
		if err != nil || n.Topic != topicInsert {
			t.Fatalf("%+v %v", n, err)
		}
		return n.Payload
	}
	commit()
	commit()
	got := []string{next(), next()}
	commit()
	got = append(got, next(), next())
	want := []string{`{"queue": "plan"}`, `{"queue": "settle"}`, `{"queue": "plan"}`, `{"queue": "settle"}`}
	if !slices.Equal(got, want) {
		t.Errorf("heard %q, want %q", got, want)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := heard.WaitForNotification(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("nothing was committed, and %v", err)
	}
	if driver.SupportsListenNotify() {
		t.Error("a row is written for each job that is queued")
	}
}

func TestOnlyAQueueWithAWaitingJobIsReadAgain(t *testing.T) {
	t.Parallel()
	d, err := store.Open(t.Context(), filepath.Join(t.TempDir(), "chant.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	const notDue = `INSERT INTO river_job (kind, queue, state, max_attempts, scheduled_at) VALUES ('plan', 'plan', 'available', 1, datetime('now', '+1 hour'))`
	if _, err := d.Write.ExecContext(t.Context(), notDue); err != nil {
		t.Fatal(err)
	}
	driver := newPollDriver(d, []string{"settle", "plan"})
	executor, isPoll := driver.GetExecutor().(*pollExecutor)
	if !isPoll {
		t.Fatal("the driver does not use its own executor")
	}
	listener := driver.GetListener(nil)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for range 2 {
		for _, name := range driver.queues {
			taken, err := executor.JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{Queue: name, MaxToLock: 1})
			if err != nil || len(taken.Jobs) > 0 {
				t.Fatalf("%s: took %+v, %v", name, taken, err)
			}
		}
		if executor.timers["settle"] != nil {
			t.Fatal("the empty queue is read again")
		}
		if n, err := listener.WaitForNotification(ctx); err != nil || n.Payload != `{"queue": "plan"}` {
			t.Fatalf("heard %+v, %v; want the queue plan", n, err)
		}
	}
	clear(executor.timers)
	if _, err := d.Write.ExecContext(t.Context(), `PRAGMA query_only = ON`); err != nil {
		t.Fatal(err)
	}
	if _, err := executor.JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{Queue: "plan", MaxToLock: 1}); err == nil || len(executor.timers) > 0 {
		t.Errorf("a database that takes no write is asked again at once: %v", err)
	}
}
