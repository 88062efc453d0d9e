package hosting

import (
	"context"
	"fmt"
	"sync"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
)

// maxHeads bounds the pull requests whose authors are cached.
const maxHeads = 1000

type headAuthors struct {
	head, base string
	authors    []string
}

// AuthorCache has the authors of the heads of pull requests. The zero value is ready to use.
type AuthorCache struct {
	mu    sync.Mutex
	heads map[string]headAuthors
}

// Of returns the authors of a pull request's head. A nil cache always asks the forge.
func (c *AuthorCache) Of(ctx context.Context, client *repository.Client, change engine.Change, base string) ([]string, error) {
	if c == nil {
		return client.Authors(ctx, change, base)
	}
	key := fmt.Sprintf("%s#%d", client.Repo.Key(), change.Number)
	c.mu.Lock()
	known := c.heads[key]
	c.mu.Unlock()
	if known.head == change.Head && known.base == base {
		return known.authors, nil
	}
	authors, err := client.Authors(ctx, change, base)
	if err != nil || applygates.HasUnknown(authors) { // do not cache: no webhook says when an address is linked
		return authors, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.heads == nil || len(c.heads) >= maxHeads {
		c.heads = map[string]headAuthors{}
	}
	c.heads[key] = headAuthors{change.Head, base, authors}
	return authors, nil
}
