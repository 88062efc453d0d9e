package app

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// Replay queues a stored webhook delivery again. The server handles it under the rules and the forge's state at that
// time, and repeats nothing that is already done. by names the operator in the audit log. Replay returns a description of
// the delivery, and whether it queued it; one that is still waiting is left alone.
func Replay(ctx context.Context, c *config.Config, id int64, by string) (what string, queued bool, err error) {
	d, err := openExisting(ctx, c)
	if err != nil {
		return "", false, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	kept := storage.New(d, time.Now)
	delivery, queued, err := jobs.Replay(ctx, d, id, func(tx *sql.Tx, delivery store.Delivery) error {
		return kept.AuditTx(ctx, tx, delivery.Repo, hosting.AuditRow{
			Actor: by, Delivery: delivery.GUID, Action: "replay", Rule: "replay on command", Result: "queued",
			Detail: fmt.Sprintf("delivery %d", delivery.ID),
		})
	})
	if errors.Is(err, store.ErrNotFound) {
		return "", false, fmt.Errorf("delivery %d is %w; the page of a delivery shows its number", id, store.ErrNotFound)
	}
	what = delivery.Event
	if delivery.Action != "" {
		what += " " + delivery.Action
	}
	if delivery.Repo.ID != 0 {
		what += " of " + delivery.Repo.FullName()
	}
	return what, queued, err
}

// openExisting opens the server's database without creating one.
func openExisting(ctx context.Context, c *config.Config) (*store.DB, error) {
	source := c.DataSource()
	if !store.IsURL(source) {
		if _, err := os.Stat(source); err != nil {
			return nil, fmt.Errorf("opening the server's database: %w; give the configuration the server runs with", err)
		}
	}
	return store.Open(ctx, source)
}
