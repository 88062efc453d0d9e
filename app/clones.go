package app

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/sql/store"
)

// clones has one open clone of each repository, under the state directory.
type clones struct {
	seals // empty in a CLI command, which writes no ledger

	stateDir string
	holder   string // the name under which this server takes leases
	now      func() time.Time
	// accepted returns the store of the commit up to which a ledger is trusted. Only a sealed ledger needs it.
	accepted func(repoKey string) ledger.Accepted

	mu   sync.Mutex // never held while git runs
	open map[string]*opened
	// ledgers are the ledgers of the open clones. They are listed here so that ledgerCounts need not wait for a git
	// clone.
	ledgers []*ledger.Ledger
	// auths has the newest credentials of each forge, because a clone outlives the settings that opened it.
	auths map[engine.Instance]func(engine.Repo) git.Auth
}

func newClones(stateDir, holder string) *clones {
	return &clones{stateDir: stateDir, holder: holder, now: time.Now, open: map[string]*opened{}, auths: map[engine.Instance]func(engine.Repo) git.Auth{}}
}

// opened is the one clone of a repository. It stays the same when the repository is renamed.
type opened struct {
	mu     sync.Mutex // held while the clone is opened or its remote URL changes
	url    string
	clone  *git.Clone // nil until opened
	ledger *ledger.Ledger
	leases *lease.Leases
}

func (c *clones) get(ctx context.Context, repo store.Repo, auth git.Auth) (*opened, error) {
	c.mu.Lock()
	o := c.open[repo.Key()]
	if o == nil {
		o = &opened{}
		c.open[repo.Key()] = o
	}
	c.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.clone != nil && o.url == repo.CloneURL {
		return o, nil
	}
	if o.clone != nil {
		if err := o.clone.MoveRemote(ctx, repo.CloneURL); err != nil {
			return nil, err
		}
		o.url = repo.CloneURL
		return o, nil
	}
	clone, err := git.Open(ctx, filepath.Join(c.stateDir, "clones", dirName(repo.Key())), repo.CloneURL, c.newestAuth(repo.Repo, auth))
	if err != nil {
		return nil, err
	}
	o.ledger = ledger.Open(clone, c.now)
	if c.seals.current != nil {
		o.ledger = ledger.OpenSealed(clone, c.now, c.keyOf(repo.Repo), c.accepted(repo.Key()), c.formerKeysOf(repo.Repo)...)
	}
	o.leases = lease.Open(clone, c.holder, lease.SystemClock())
	o.url = repo.CloneURL
	o.clone = clone
	c.mu.Lock()
	c.ledgers = append(c.ledgers, o.ledger)
	c.mu.Unlock()
	return o, nil
}

// authorize replaces the credentials of a forge's clones, also of the open ones.
func (c *clones) authorize(forge engine.Instance, auth func(engine.Repo) git.Auth) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.auths[forge] = auth
}

// newestAuth returns git credentials that always use those last given to authorize. If authorize was never called for the
// forge, as in a command, it returns own.
func (c *clones) newestAuth(repo engine.Repo, own git.Auth) git.Auth {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.auths[repo.Instance] == nil {
		return own
	}
	newest := func() git.Auth {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.auths[repo.Instance](repo)
	}
	return git.Auth{
		Header:  func(ctx context.Context) (string, error) { return newest().Header(ctx) },
		Refused: func() bool { return newest().Refused() },
		Allowed: func(ctx context.Context, address *url.URL) (git.Source, bool, error) {
			return newest().Allowed(ctx, address)
		},
		Account: func(ctx context.Context) (git.Person, error) { return newest().Account(ctx) },
	}
}

// dirName keeps a repository's key a single path element.
func dirName(key string) string { return strings.NewReplacer(":", "_", "/", "_").Replace(key) }

// ledgerCounts sums what the ledgers of all repositories count.
func (c *clones) ledgerCounts() (appended, contended int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.ledgers {
		writes, conflicts := l.Counts()
		appended += writes
		contended += conflicts
	}
	return appended, contended
}

func (c *clones) maintain(ctx context.Context) error {
	c.mu.Lock()
	open := slices.Collect(maps.Values(c.open))
	c.mu.Unlock()
	var errs []error
	for _, o := range open {
		o.mu.Lock()
		clone := o.clone
		o.mu.Unlock()
		if clone != nil {
			errs = append(errs, clone.Maintain(ctx))
		}
	}
	return errors.Join(errs...)
}
