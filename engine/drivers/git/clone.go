package git

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// Clone is one local repository. All its methods may be called concurrently.
type Clone struct {
	cmd     *runner
	repo    *repository
	objects *objectStore
	history *history
	refs    *refStore
	http    *httpRemote
	fetcher *fetcher
	pusher  *pusher

	process map[string]string      // variables of this process that name the committer
	account atomic.Pointer[Person] // the result of Auth.Account

	submodules sync.Map                            // a *sync.Mutex for each cache directory
	missing    atomic.Pointer[func(*ContentError)] // see SkipMissingContent
}

// originRefspec fetches the remote's branches into tracking refs. Mirroring them would overwrite a ledger commit
// that is not pushed yet.
const originRefspec = "+refs/heads/*:refs/remotes/origin/*"

const ciTags = "refs/tags/ci/*"

// ciTagRefspec makes a remotely deleted ci tag disappear here too.
const ciTagRefspec = "+" + ciTags + ":" + ciTags

// Open opens the bare clone in dir, and creates it if needed. It does not contact the remote: call Fetch for
// that. Only one process may use dir at a time. The URL must have no credentials. They come from auth, as a
// header that is passed in git's environment.
//
// The clone repairs itself: it prunes conflicting refs, removes old lock files, and is cloned again if it is
// damaged.
func Open(ctx context.Context, dir, remoteURL string, auth Auth) (*Clone, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("opening the clone %s: %w", dir, err)
	}
	if err := finishCloning(abs); err != nil {
		return nil, fmt.Errorf("opening the clone: %w", err)
	}
	c, err := create(ctx, abs, auth)
	if err != nil {
		return nil, err
	}
	if err = c.configure(ctx, remoteURL); err == nil || !c.cmd.health.due(time.Now()) {
		return c, err
	}
	if err := cloneAgain(ctx, abs, auth, remoteURL); err != nil {
		return nil, err
	}
	c.cmd.health.cloned(time.Now(), nil)
	return c, c.configure(ctx, remoteURL)
}

// create makes a bare repository in dir, unless there is one.
func create(ctx context.Context, dir string, auth Auth) (*Clone, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("opening the clone: %w", err)
	}
	program, err := find()
	if err != nil {
		return nil, fmt.Errorf("opening the clone %s: %w", dir, err)
	}
	env := append(ownedEnv(dir), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir)) // git must not fall back to a parent repository
	cmd := &runner{program: program, dir: dir, remote: "origin", auth: auth, env: env, owned: true, cache: true}
	c := &Clone{cmd: cmd, process: committerVars(environ())}
	if _, err := os.Stat(filepath.Join(dir, "HEAD")); err != nil {
		if _, err := c.cmd.git(ctx, "init", "--bare", "--quiet", "--template=", dir); err != nil {
			return nil, fmt.Errorf("making the clone %s: %w", dir, err)
		}
	}
	return c, nil
}

// configure prepares an owned clone, and points its origin at remoteURL.
func (c *Clone) configure(ctx context.Context, remoteURL string) error {
	if err := c.prepare(ctx); err != nil {
		return err
	}
	for key, value := range map[string]string{"remote.origin.url": remoteURL, "remote.origin.fetch": originRefspec} {
		if valueOf(c.repo.config, key) != value {
			if err := c.cmd.setConfig(ctx, key, value); err != nil {
				return err
			}
		}
	}
	c.cmd.url.Store(&remoteURL)
	return nil
}

// MoveRemote points a clone made by Open at another address of the same
// repository, as after a rename. Commands that run meanwhile use one of the two.
func (c *Clone) MoveRemote(ctx context.Context, remoteURL string) error {
	if err := c.cmd.setConfig(ctx, "remote.origin.url", remoteURL); err != nil {
		return err
	}
	c.cmd.url.Store(&remoteURL)
	if c.http != nil {
		c.http.listed.forget()
	}
	return nil
}

// remoteURL returns the remote's address, or "" if it is not known.
func (g *runner) remoteURL() string {
	if url := g.url.Load(); url != nil {
		return *url
	}
	return ""
}

// Existing opens the repository that holds dir, a checkout or a bare one, with the user's own
// configuration and credentials. access supplies what those lack. Its remote is the first line
// of `git remote`. Hooks do not run, because chant writes its own records and not the user's work.
func Existing(ctx context.Context, dir string, access Access) (*Clone, error) {
	program, err := find()
	if err != nil {
		return nil, fmt.Errorf("opening the repository in %s: %w", dir, err)
	}
	vars := environ()
	cmd := &runner{program: program, dir: dir, env: userEnv(vars), auth: Auth{Account: access.Account}}
	c := &Clone{cmd: cmd, process: committerVars(vars)}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil && access.Trusted {
		c.cmd.env = withSettings(c.cmd.env, []setting{{"safe.directory", resolved}})
	}
	if err := c.prepare(ctx); err != nil {
		return nil, err
	}
	c.cmd.remote = firstRemote(c.repo.config)
	if origin := originOf(access.Server); origin != "" && access.Token != "" && c.cmd.remote != "" {
		c.cmd.token = &tokenAuth{checkout: c.repo, origin: origin, value: access.Token, pushValue: access.PushToken}
	}
	return c, nil
}

// prepare locates the repository, and creates the parts that work on it.
func (c *Clone) prepare(ctx context.Context) error {
	cmd := c.cmd
	repo := &repository{cmd: cmd, residents: allResidents}
	if err := repo.locate(ctx); err != nil {
		return fmt.Errorf("opening the repository in %s: %w", cmd.dir, err)
	}
	c.repo = repo
	c.objects = &objectStore{repo: repo, cat: newCatFile(repo), trees: newTreeCache(treeCacheSize)}
	c.history = &history{cmd: cmd, repo: repo, objects: c.objects}
	c.http = &httpRemote{cmd: cmd, listed: newRemoteRefs()}
	updater := &resident{repo: repo, args: []string{"update-ref", "--no-deref", "--stdin", "-z"}}
	c.refs = &refStore{cmd: cmd, repo: repo, objects: c.objects, listed: c.http.listed, updater: updater}
	c.fetcher = &fetcher{cmd: cmd, repo: repo, objects: c.objects, refs: c.refs, http: c.http, queue: newFetchQueue()}
	c.pusher = &pusher{cmd: cmd, repo: repo, refs: c.refs, http: c.http, packer: packer{repo: repo, objects: c.objects}}
	return nil
}

func (g *runner) setConfig(ctx context.Context, key, value string) error {
	if _, err := g.git(ctx, "config", "--replace-all", key, value); err != nil {
		return fmt.Errorf("configuring the clone %s: %w", g.dir, err)
	}
	return nil
}

// Remote is the remote's name, "" when the repository has none.
func (c *Clone) Remote() string { return c.cmd.remote }

// Owned reports whether Open made the clone. A write that cannot be pushed is kept in a user's checkout, but not
// in an owned clone.
func (c *Clone) Owned() bool { return c.cmd.owned }

// Dir is where git runs: the bare clone, or the user's checkout.
func (c *Clone) Dir() string { return c.cmd.dir }

// Close stops the long-running git processes, which otherwise stop when idle. The clone stays usable.
func (c *Clone) Close() {
	c.objects.cat.end()
	c.refs.updater.end()
}

// Maintain runs git gc --auto. Fetch never does, so that it stays fast. Call this periodically.
func (c *Clone) Maintain(ctx context.Context) error {
	c.cmd.clearLocks() // first, because it does nothing while git packs
	c.cmd.health.packing.Add(1)
	defer c.cmd.health.packing.Add(-1)
	if _, err := c.cmd.git(ctx, "gc", "--auto", "--quiet"); err != nil {
		return fmt.Errorf("packing the repository in %s: %w", c.cmd.dir, err)
	}
	return nil
}
