package signin

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// PermissionAge is how long the forge's answer about a permission is reused.
const PermissionAge = time.Minute

// Permissions asks a forge, with chant's own credentials, what a user may do. It must not be copied.
type Permissions struct {
	Forge func(context.Context, engine.Repo) (forges.Forge, error)
	Now   func() time.Time

	mu     sync.Mutex
	cache  map[grant]answer
	pruned time.Time
}

type grant struct {
	repoKey string
	who     engine.Actor
	team    string // "" for the permission on the repository
}

type answer struct {
	permission forges.Permission
	member     bool
	at         time.Time
}

// Of returns a user's permission, at most PermissionAge old. An account has none on another forge.
func (p *Permissions) Of(ctx context.Context, user *User, repo engine.Repo) (forges.Permission, error) {
	if user.Instance != repo.Instance {
		return forges.NoAccess, nil
	}
	who := engine.Actor{ID: user.Account, Login: user.Login}
	key := grant{repoKey: repo.Key(), who: who}
	now := p.Now()
	if cached, found := p.recall(key, now); found {
		return cached.permission, nil
	}
	permission, err := p.ask(ctx, repo, who)
	if errors.Is(err, forges.ErrNotFound) || errors.Is(err, store.ErrNotFound) { // chant itself has no access any more
		permission, err = forges.NoAccess, nil
	}
	if err != nil {
		return forges.NoAccess, err
	}
	p.remember(key, answer{permission: permission, at: now})
	return permission, nil
}

func (p *Permissions) ask(ctx context.Context, repo engine.Repo, who engine.Actor) (forges.Permission, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	forge, err := p.Forge(ctx, repo)
	if err != nil {
		return forges.NoAccess, err
	}
	now, permission, err := repository.AccessOf(ctx, forge, repo, who)
	login := now.Login
	if reader, ok := forge.(forges.CodeReaders); ok && err == nil && permission == forges.Read {
		if can, err := reader.CanReadCode(ctx, repo, login); !can {
			return forges.NoAccess, err
		}
	}
	if lister, ok := forge.(forges.Reviewers); ok && err == nil && login != "" && permission == forges.NoAccess {
		if can, err := lister.CanReview(ctx, repo, login); !can {
			return forges.NoAccess, err
		}
		return forges.Read, nil
	}
	return permission, err
}

func (p *Permissions) recall(key grant, now time.Time) (answer, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	cached, found := p.cache[key]
	return cached, found && now.Sub(cached.at) < PermissionAge
}

func (p *Permissions) remember(key grant, a answer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cache == nil {
		p.cache = map[grant]answer{}
	}
	if a.at.Sub(p.pruned) > PermissionAge {
		maps.DeleteFunc(p.cache, func(_ grant, old answer) bool { return a.at.Sub(old.at) >= PermissionAge })
		p.pruned = a.at
	}
	p.cache[key] = a
}
