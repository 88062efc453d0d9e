package jobs

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// Replay makes a stored delivery pending again, and calls done in the same transaction. It works whether or not a server is
// running. queued is false if the delivery is already pending. The error is store.ErrNotFound if it has expired.
func Replay(ctx context.Context, d *store.DB, id int64, done func(*sql.Tx, store.Delivery) error) (_ store.Delivery, queued bool, err error) {
	deliveries := store.NewDeliveries(d)
	delivery, err := deliveries.Get(ctx, id)
	if err != nil {
		return delivery, false, err
	}
	if len(delivery.Body) == 0 {
		return delivery, false, fmt.Errorf("delivery %d: its body was not stored because the repository was not configured at the time; redeliver it from the forge", id)
	}
	client, err := idleClient(d)
	if err != nil {
		return delivery, false, err
	}
	err = d.InTx(ctx, func(tx *sql.Tx) error {
		if queued, err = deliveries.Replay(ctx, tx, id); err != nil || !queued {
			return err
		}
		if err := done(tx, delivery); err != nil {
			return err
		}
		_, err := queue.Wake(d, client, queueEvent, EventArgs{})(ctx, tx)
		return err
	})
	return delivery, queued, err
}

// idleClient is a queue client that runs no jobs.
func idleClient(d *store.DB) (*river.Client[*sql.Tx], error) {
	quiet := slog.New(slog.DiscardHandler)
	replica, err := queue.NewReplica(d, quiet)
	if err != nil {
		return nil, err
	}
	return queue.New(replica, queue.Config(quiet))
}
