package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// planCache implements engine.Cache in the database, which all replicas and pools share.
type planCache struct{ jobs *Jobs }

// planCache returns the cache of what plans have read from the cloud, or nil if the operator has turned reuse off.
func (j *Jobs) planCache() engine.Cache {
	if j.Config.NoPlanReuse {
		return nil
	}
	return planCache{j}
}

// Get implements engine.Cache.
func (c planCache) Get(ctx context.Context, key string) ([]byte, bool) {
	value, err := store.NewPlanCache(c.jobs.DB).Get(ctx, key, c.jobs.Stage.Now())
	if !errors.Is(err, store.ErrNotFound) {
		c.warn(ctx, err)
	}
	return value, err == nil
}

// Put implements engine.Cache.
func (c planCache) Put(ctx context.Context, key string, value []byte, expires time.Time) {
	c.warn(ctx, store.NewPlanCache(c.jobs.DB).Put(ctx, key, value, expires))
}

// TryLock implements engine.Cache.
func (c planCache) TryLock(ctx context.Context, key string) (unlock func(), busy bool) {
	unlock, taken, err := c.jobs.replica.TryLock(ctx, key)
	c.warn(ctx, err)
	if !taken {
		return func() {}, err == nil
	}
	return unlock, false
}

func (c planCache) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		c.jobs.Log.WarnContext(ctx, "the plan cache failed, so a plan may read the cloud again", "error", err)
	}
}
