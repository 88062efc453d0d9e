package jobs

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestMain(m *testing.M) { os.Exit(sqltest.Main(m)) }

// Transactions run concurrently on PostgreSQL, so a delivery can fail just as the job that retries its repository's
// deliveries completes. It must still be retried.
func TestADeliveryThatBeginsToWaitAsTheJobEndsIsHandedOn(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d := sqltest.OpenAt(t, sqltest.Postgres(t))
	decoding, goOn := make(chan struct{}, 2), make(chan struct{})
	j := &Jobs{
		Runner: &Runner{}, DB: d, Deliveries: store.NewDeliveries(d), Log: slog.New(slog.DiscardHandler), Metrics: metrics.New("test"),
		Stage: &stage.Stage{Now: time.Now},
		Decode: func(store.Delivery) (engine.Event, error) {
			decoding <- struct{}{}
			<-goOn
			return nil, errors.New("not readable")
		},
	}
	ended := workWaiting(t, j)
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 7}
	inbox := store.NewInbox(d, func(context.Context, *sql.Tx) (bool, error) { return true, nil })
	for _, guid := range []string{"first", "second"} {
		if _, err := inbox.Accept(ctx, store.Delivery{Instance: repo.Instance, Repo: repo, GUID: guid, ReceivedAt: time.Now(), State: store.DeliveryPending}); err != nil {
			t.Fatal(err)
		}
	}
	if err := inbox.Close(); err != nil {
		t.Fatal(err)
	}
	// Mark a delivery as waiting, as deliveryBatch.take does if it cannot be handled now.
	wait := func(tx *sql.Tx, id int64) error {
		_, queued := j.client.InsertTx(ctx, tx, WaitingArgs{Instance: repo.Instance, RepoID: repo.ID}, nil)
		outcome := []store.DeliveryOutcome{{ID: id, State: store.DeliveryWaiting}}
		return errors.Join(queued, j.Deliveries.FinishAll(ctx, tx, outcome, time.Now()))
	}
	if err := d.InTx(ctx, func(tx *sql.Tx) error { return wait(tx, 1) }); err != nil {
		t.Fatal(err)
	}
	<-decoding // the job is running, and has seen only the first delivery
	err := d.InTx(ctx, func(tx *sql.Tx) error {
		if err := wait(tx, 2); err != nil {
			return err
		}
		close(goOn)
		return untilOneIsHeldUp(ctx, d)
	})
	if err != nil {
		t.Fatal(err)
	}
	<-ended
	if left, err := j.Deliveries.WaitedFor(ctx, d.Read); err != nil || len(left) > 0 {
		t.Errorf("the job ended while a delivery waits: %v, %v", left, err)
	}
}

// workWaiting runs the jobs that retry waiting deliveries. The channel gets an event for each job that ends.
func workWaiting(t *testing.T, j *Jobs) <-chan *river.Event {
	t.Helper()
	var err error
	j.replica, err = queue.NewReplica(j.DB, j.Log)
	if err != nil {
		t.Fatal(err)
	}
	config := queue.Config(j.Log)
	config.Workers = river.NewWorkers()
	river.AddWorker(config.Workers, &waitingWorker{Jobs: j})
	config.Queues = map[string]river.QueueConfig{queueDefault: {MaxWorkers: 1}}
	j.client, err = queue.New(j.replica, config)
	if err != nil {
		t.Fatal(err)
	}
	j.Connect(&reconciling.Reconciler{})
	ended, cancel := j.client.Subscribe(river.EventKindJobCompleted)
	t.Cleanup(cancel)
	if err := j.client.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := j.client.StopAndCancel(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return ended
}

// untilOneIsHeldUp returns when a transaction waits for another to end.
func untilOneIsHeldUp(ctx context.Context, d *store.DB) error {
	const held = `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`
	for n := 0; n == 0; runtime.Gosched() {
		if err := d.Read.QueryRowContext(ctx, held).Scan(&n); err != nil {
			return err
		}
	}
	return nil
}
