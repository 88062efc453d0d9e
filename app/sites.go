package app

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/httpd"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// sites knows which repositories the allow-list serves, and opens them.
type sites struct {
	config   *config.Config
	forges   connections
	db       *store.DB
	repos    store.Repos
	settings store.Settings
	clones   *clones
	now      func() time.Time
	log      *slog.Logger
	matches  *matching.Finder
	// inForce returns the settings of the last reload. It is nil for a command.
	inForce func() *config.Config

	mu     sync.Mutex        // held only briefly
	served map[string]string // repository keys, by their name in the settings
	asked  map[string]error  // result of the last forge lookup or sweep, by name in the settings
	// conflicts has what the operator must decide about a name that another repository has taken, keyed like served.
	conflicts map[string]string
	// matched has the keys of the repositories that the last sweep served through a pattern, by name.
	matched map[string]string
}

// Open implements jobs.Sites. It is like the method read, but refuses an archived repository.
func (s *sites) Open(ctx context.Context, key string) (*repository.Client, error) {
	client, err := s.read(ctx, key)
	if err == nil {
		err = s.refuseArchived(ctx, client.Repo)
	}
	if err != nil {
		return nil, err
	}
	return client, nil
}

// read opens a repository for the pages. One that is not known or no longer
// allowed is store.ErrNotFound.
func (s *sites) read(ctx context.Context, key string) (*repository.Client, error) {
	repo, err := s.repos.Get(ctx, key)
	if err == nil && !layoutOf(s.config).Serves() { // a worker resolves no names itself
		err = s.recallUnknown(ctx, repo.Repo)
	}
	if err != nil {
		return nil, err
	}
	if !s.serves(repo.Repo) {
		if err := s.recall(ctx); err != nil { // another replica may know it by its listed name
			return nil, err
		}
		if !s.serves(repo.Repo) {
			return nil, fmt.Errorf("repository %s is not on the allow-list: %w", repo.FullName(), store.ErrNotFound)
		}
	}
	connection, err := s.forges.of(repo.Instance)
	if err != nil {
		return nil, err
	}
	forge, err := connection.reach(ctx, repo.Repo)
	if err != nil {
		return nil, err
	}
	if repo.CloneURL == "" || repo.DefaultBranch == "" {
		if _, err := s.learn(ctx, forge, repo.Repo); err != nil {
			return nil, err
		}
		if repo, err = s.repos.Get(ctx, key); err != nil {
			return nil, err
		}
	}
	o, err := s.openClone(ctx, repo)
	if err != nil {
		return nil, err
	}
	return repository.OnServer(&repository.Client{
		Repo: repo.Repo, DefaultBranch: repo.DefaultBranch,
		Clone: o.clone, Ledger: o.ledger, Leases: o.leases, Forge: forge,
		SharedAccount: connection.shared,
	}, s.serverOf(repo.Repo)), nil
}

func (s *sites) openClone(ctx context.Context, repo store.Repo) (*opened, error) {
	return s.clones.get(ctx, repo, s.gitAuth(repo.Repo))
}

// ask reads what the forge says a repository is called and where it is cloned
// from.
func (s *sites) ask(ctx context.Context, forge forges.Forge, repo engine.Repo) (store.Repo, error) {
	known, _, err := s.describe(ctx, forge, repo)
	return known, err
}

func (s *sites) describe(ctx context.Context, forge forges.Forge, repo engine.Repo) (_ store.Repo, archived bool, _ error) {
	current, info, err := forge.Repository(ctx, repo)
	if err != nil {
		return store.Repo{}, false, fmt.Errorf("reading repository %s: %w", repo.FullName(), err)
	}
	return store.Repo{
		Repo: current, DefaultBranch: info.DefaultBranch, CloneURL: info.CloneURL, HTMLURL: info.HTMLURL, UpdatedAt: s.now(),
	}, info.Archived, nil
}

// learn reads a repository from its forge and stores it. If the settings list the requested name, the repository stays
// served through later renames. If that name still refers to another repository, learn returns that one instead.
func (s *sites) learn(ctx context.Context, forge forges.Forge, repo engine.Repo) (store.Repo, error) {
	known, err := s.askAndNote(ctx, forge, repo)
	if err != nil {
		return store.Repo{}, err
	}
	if !s.config.Names(repo) {
		return known, s.db.InTx(ctx, func(tx *sql.Tx) error { return s.repos.Upsert(ctx, tx, known) })
	}
	keeper, kept, err := s.keeper(ctx, repo, known.Repo)
	if err != nil {
		return store.Repo{}, err
	}
	conflict, asked := "", known
	if kept {
		known = keeper
	}
	if kept && listing(keeper.Repo) != listing(repo) {
		conflict = nameTaken(repo, keeper.Repo)
	}
	err = s.db.InTx(ctx, func(tx *sql.Tx) error {
		if kept && s.serves(asked.Repo) { // the new owner of the name is listed under another name too
			if err := s.repos.Upsert(ctx, tx, asked); err != nil {
				return err
			}
		}
		if err := s.repos.Upsert(ctx, tx, known); err != nil {
			return err
		}
		return s.settings.Put(ctx, tx, listing(repo), []byte(known.Key()), s.now())
	})
	if err == nil {
		s.bind(ctx, repo, known.Key(), conflict)
	}
	return known, err
}

// listing names the settings row that stores which repository a name of the allow-list last referred to.
func listing(repo engine.Repo) string {
	return "listed " + strings.ToLower(repo.Instance.Host+"/"+repo.FullName())
}

// recall loads which repository each name of the allow-list referred to, as an earlier or another process stored it.
// Names that are no longer on the list are ignored.
func (s *sites) recall(ctx context.Context) error {
	for _, name := range s.config.NamedRepositories() {
		repo, err := s.config.Named(name)
		if err != nil {
			return err
		}
		setting := listing(repo)
		key, err := s.settings.Get(ctx, setting)
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		s.mu.Lock()
		s.served[setting] = string(key)
		s.mu.Unlock()
	}
	return nil
}

// Listed implements jobs.Sites.
func (s *sites) Listed() []string { return s.config.NamedRepositories() }

// Discover implements jobs.Sites.
func (s *sites) Discover(ctx context.Context, name string) (store.Repo, error) {
	repo, err := s.config.Named(name)
	if err != nil {
		return store.Repo{}, err
	}
	known, err := func() (store.Repo, error) {
		forge, err := s.forges.For(ctx, repo)
		if err != nil {
			return store.Repo{}, err
		}
		return s.learn(ctx, forge, repo)
	}()
	if err == nil {
		err = s.refuseArchived(ctx, known.Repo)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked[name] = err
	return known, err
}

// Swept implements jobs.Sites. It keeps only the error's text, so that a "not found" for something inside a repository is
// not taken to mean that the repository is missing.
func (s *sites) Swept(name string, err error) {
	if err != nil {
		err = errors.New(err.Error())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked[name] = err
}

// reached returns the served repositories for the pages, each with the result of its last sweep.
func (s *sites) reached() []httpd.Listed {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]httpd.Listed, 0, len(s.config.Repositories))
	for _, name := range s.config.NamedRepositories() {
		err, asked := s.asked[name]
		listed := httpd.Listed{Name: name, Asked: asked, Err: err}
		if repo, err := s.config.Named(name); err == nil {
			listed.Key = s.served[listing(repo)]
			listed.Conflict = s.conflicts[listing(repo)]
		}
		out = append(out, listed)
	}
	for name, key := range s.matched {
		err, asked := s.asked[name]
		out = append(out, httpd.Listed{Name: name, Key: key, Asked: asked, Err: err})
	}
	return out
}

// serves reports whether the allow-list names a repository, by its present or an earlier name, or has a pattern that
// matches it.
func (s *sites) serves(repo engine.Repo) bool {
	_, named := s.listedAs(repo)
	return named || s.config.OnlyMatches(repo)
}

// stillServed filters stored repositories.
func (s *sites) stillServed(ctx context.Context, stored []store.Repo) ([]store.Repo, error) {
	unserved := func(repo store.Repo) bool { return !s.serves(repo.Repo) }
	if slices.ContainsFunc(stored, unserved) {
		if err := s.recall(ctx); err != nil { // another replica may know it by its listed name
			return nil, err
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), unserved), nil
}

// listedAs returns a repository under the name that the settings have for it. If they do not name it, the result has no
// name, so that it matches no credentials.
func (s *sites) listedAs(repo engine.Repo) (listed engine.Repo, served bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if key := s.served[listing(repo)]; s.config.Names(repo) && (key == "" || key == repo.Key()) {
		return repo, true
	}
	for _, name := range s.config.NamedRepositories() {
		if named, err := s.config.Named(name); err == nil && s.served[listing(named)] == repo.Key() {
			return named, true
		}
	}
	return engine.Repo{Instance: repo.Instance, ID: repo.ID}, false
}

// Know implements jobs.Sites: a repository seen for the first time, or under a
// name it did not have before, is read from the forge by its id. So is an archived one, which may be in use again.
func (s *sites) Know(ctx context.Context, repo engine.Repo) error {
	known, err := s.repos.Get(ctx, repo.Key())
	if err == nil && known.Owner == repo.Owner && known.Name == repo.Name && known.CloneURL != "" {
		if archived, err := s.isArchived(ctx, repo); err != nil || !archived {
			return err
		}
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	forge, err := s.forges.For(ctx, repo)
	if err != nil {
		return err
	}
	_, err = s.learn(ctx, forge, repo)
	return err
}

// Forget implements jobs.Sites.
func (s *sites) Forget(installation int64) { s.forges.Forget(installation) }

// Moved implements jobs.Sites.
func (s *sites) Moved(repo engine.Repo) {
	if c, err := s.forges.of(repo.Instance); err == nil {
		c.moved(repo)
	}
}

// Maintain implements jobs.Sites.
func (s *sites) Maintain(ctx context.Context) error { return s.clones.maintain(ctx) }
