package credentials

// This file lets git in a step read the private repositories that the operator lists.

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// reuseFor is how long a token is handed out. It is valid for an hour, so every step has at least 45 minutes.
const reuseFor = 15 * time.Minute

// ModuleTokens makes one read-only token for the listed repositories of each owner. It is safe for concurrent use.
type ModuleTokens struct {
	Listed []config.ModuleRepository
	Forge  func(context.Context, engine.Repo) (forges.Forge, error)
	Now    func() time.Time

	mu      sync.Mutex
	byOwner map[string]string
	made    time.Time
}

// Add returns KEY=VALUE pairs with the git settings that use the tokens.
func (t *ModuleTokens) Add(ctx context.Context, pairs []string) ([]string, error) {
	if len(t.Listed) == 0 {
		return pairs, nil
	}
	tokens, err := t.current(ctx)
	if err != nil {
		return nil, fmt.Errorf("moduleRepositories: %w", err)
	}
	var settings []setting
	for _, m := range t.Listed {
		settings = append(settings, settingsFor(m, tokens[ownerOf(m.Repo)], hasSSHKey(pairs))...)
	}
	return withSettings(pairs, settings)
}

func ownerOf(repo engine.Repo) string { return repo.Instance.Host + "/" + strings.ToLower(repo.Owner) }

func (t *ModuleTokens) current(ctx context.Context) (map[string]string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.Now()
	if now.Sub(t.made) < reuseFor {
		return t.byOwner, nil
	}
	owned := map[string][]engine.Repo{}
	for _, m := range t.Listed {
		owned[ownerOf(m.Repo)] = append(owned[ownerOf(m.Repo)], m.Repo)
	}
	tokens := map[string]string{}
	for owner, repos := range owned {
		var err error
		if tokens[owner], err = t.mint(ctx, repos); err != nil {
			return nil, err
		}
	}
	t.byOwner, t.made = tokens, now
	return tokens, nil
}

// reader is a forge that can issue read-only tokens for single repositories, which only a GitHub App can.
type reader interface {
	ReadToken(ctx context.Context, names []string) (string, error)
}

// mint makes a token for repositories of one owner.
func (t *ModuleTokens) mint(ctx context.Context, repos []engine.Repo) (token string, err error) {
	var names []string
	for _, repo := range repos {
		names = append(names, repo.Name)
	}
	forge, err := t.Forge(ctx, repos[0])
	if app, ok := forge.(reader); ok {
		token, err = app.ReadToken(ctx, names)
	} else if err == nil {
		err = forges.ErrNotSupported
	}
	if _, rejected := errors.AsType[*forges.Rejected](err); rejected || errors.Is(err, forges.ErrNotFound) {
		err = fmt.Errorf("the app is not installed on all of these repositories of %s: %s; install it there, or correct the list", repos[0].Owner, strings.Join(names, ", "))
	}
	return token, err
}
