package hosting

import (
	"context"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/central"
)

const (
	maxNames = 10_000
	// nameAge is how long a deleted account or team can go unnoticed.
	nameAge = time.Hour
)

// NameCache remembers the users and teams that exist on the forge. It never caches a missing one, so that its warning ends
// as soon as it is created. The zero value is ready to use.
type NameCache struct {
	mu    sync.Mutex
	found map[string]time.Time
}

// LookUp is [repository.LookUp]. A nil cache always asks the forge.
func (c *NameCache) LookUp(ctx context.Context, client *repository.Client, entry string, now time.Time) (central.NameLookup, error) {
	if c == nil {
		return repository.LookUp(ctx, client.Forge, client.Repo, entry)
	}
	key := client.Repo.Key() + " " + entry
	c.mu.Lock()
	at := c.found[key]
	c.mu.Unlock()
	if now.Sub(at) < nameAge {
		return central.NameLookup{}, nil
	}
	lookup, err := repository.LookUp(ctx, client.Forge, client.Repo, entry)
	if err != nil || lookup.Fault() != "" {
		return lookup, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.found == nil || len(c.found) >= maxNames {
		c.found = map[string]time.Time{}
	}
	c.found[key] = now
	return lookup, nil
}
