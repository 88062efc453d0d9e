package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// PlanCache stores values that expire, by key.
type PlanCache struct{ db *DB }

// NewPlanCache returns the plan cache in d.
func NewPlanCache(d *DB) PlanCache { return PlanCache{d} }

// Put stores a value, unless the key has one that expires later.
func (c PlanCache) Put(ctx context.Context, key string, value []byte, expires time.Time) error {
	row := db.PutCachedParams{CacheKey: key, ExpiresAt: millis(expires), Body: pack(value)}
	if err := c.db.InTx(ctx, func(tx *sql.Tx) error { return new(db.Queries).PutCached(ctx, tx, row) }); err != nil {
		return fmt.Errorf("writing to the plan cache: %w", err)
	}
	return nil
}

// Get returns a value that has not expired, or ErrNotFound.
func (c PlanCache) Get(ctx context.Context, key string, now time.Time) ([]byte, error) {
	body, err := new(db.Queries).GetCached(ctx, c.db.Read, db.GetCachedParams{CacheKey: key, ExpiresAt: millis(now)})
	if err != nil {
		return nil, notFound(err, "reading the plan cache")
	}
	return unpack(body, true)
}

// DeleteExpired deletes the values that have expired.
func (c PlanCache) DeleteExpired(ctx context.Context, now time.Time) error {
	if err := c.db.InTx(ctx, func(tx *sql.Tx) error { return new(db.Queries).DeleteExpiredCached(ctx, tx, millis(now)) }); err != nil {
		return fmt.Errorf("pruning the plan cache: %w", err)
	}
	return nil
}
