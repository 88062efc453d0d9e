package git

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Clone is one local repository. All its methods may be called concurrently.
type Clone struct {
	program string                 // git, found once: what a child's PATH finds may be another
	dir     string                 // where commands run
	objects string                 // directory of loose objects
	common  string                 // the git directory that all worktrees share
	atTop   bool                   // dir is the git directory, or holds it as .git
	config  []setting              // as it was when the clone was opened
	remote  string                 // "" without a remote
	url     atomic.Pointer[string] // of the remote; only known for a clone of ours
	auth    Auth
	token   *tokenAuth // of a user's checkout; may be nil
	env     []string
	process map[string]string // variables of this process that name the committer
	owned   bool              // made by Open: nothing of the user's configuration applies
	cache   bool              // owned and not a submodule's: it may be pruned and made again
	health  health
	hash    hashFormat

	cat       *catFile
	updater   *resident
	residents *residentSet
	trees     *treeCache
	fetches   *fetchQueue
	listed    *remoteRefs
	deferred  deferredTags
	receiver  receiver
	packed    atomic.Pointer[packedFile]
	lines     lineCache
	account   atomic.Pointer[Person] // the result of auth.Account

	submodules sync.Map                            // a *sync.Mutex for each cache directory
	missing    atomic.Pointer[func(*ContentError)] // see SkipMissingContent
}

// originRefspec keeps the remote's branches apart from ours: a mirror fetch
// would destroy a ledger commit that is not pushed yet.
const originRefspec = "+refs/heads/*:refs/remotes/origin/*"

const ciTags = "refs/tags/ci/*"

// ciTagRefspec makes a remotely deleted ci tag disappear here too.
const ciTagRefspec = "+" + ciTags + ":" + ciTags

// Open opens the bare clone in dir, making it when it is not there. It does not
// talk to the remote: Fetch brings what is missing. One process at a time owns
// dir. The URL must hold no credentials; they come from auth, as one header
// that reaches git by its environment only.
//
// The clone repairs itself: it prunes refs that are in the way, clears old lock
// files, and is made again from the remote if it is damaged.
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
	if err = c.adopt(ctx, remoteURL); err == nil || !c.health.due(time.Now()) {
		return c, err
	}
	if err := c.cloneAgain(ctx, remoteURL); err != nil {
		return nil, err
	}
	c.health.cloned(time.Now(), nil)
	return c, c.adopt(ctx, remoteURL)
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
	env := append(ownedEnv(dir), "GIT_CEILING_DIRECTORIES="+filepath.Dir(dir)) // git must not pass over a broken one
	c := &Clone{program: program, dir: dir, remote: "origin", auth: auth, env: env, owned: true, cache: true, process: committerVars(environ())}
	if _, err := os.Stat(filepath.Join(dir, "HEAD")); err != nil {
		if _, err := c.git(ctx, "init", "--bare", "--quiet", "--template=", dir); err != nil {
			return nil, fmt.Errorf("making the clone %s: %w", dir, err)
		}
	}
	return c, nil
}

// adopt makes a clone of ours what Open promises.
func (c *Clone) adopt(ctx context.Context, remoteURL string) error {
	if err := c.prepare(ctx); err != nil {
		return err
	}
	for key, value := range map[string]string{"remote.origin.url": remoteURL, "remote.origin.fetch": originRefspec} {
		if valueOf(c.config, key) != value {
			if err := c.setConfig(ctx, key, value); err != nil {
				return err
			}
		}
	}
	c.url.Store(&remoteURL)
	return nil
}

// MoveRemote points a clone made by Open at another address of the same
// repository, as after a rename. Commands that run meanwhile use one of the two.
func (c *Clone) MoveRemote(ctx context.Context, remoteURL string) error {
	if err := c.setConfig(ctx, "remote.origin.url", remoteURL); err != nil {
		return err
	}
	c.url.Store(&remoteURL)
	if c.listed != nil {
		c.listed.forget()
	}
	return nil
}

// remoteURL is the address of the remote, "" where it is not known.
func (c *Clone) remoteURL() string {
	if url := c.url.Load(); url != nil {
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
	c := &Clone{program: program, dir: dir, env: userEnv(vars), process: committerVars(vars), auth: Auth{Account: access.Account}}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil && access.Trusted {
		c.env = withSettings(c.env, []setting{{"safe.directory", resolved}})
	}
	if err := c.prepare(ctx); err != nil {
		return nil, err
	}
	c.remote = firstRemote(c.config)
	if origin := originOf(access.Server); origin != "" && access.Token != "" && c.remote != "" {
		c.token = &tokenAuth{checkout: c, origin: origin, value: access.Token, pushValue: access.PushToken}
	}
	return c, nil
}

// prepare reads what every later call needs to know of the repository.
func (c *Clone) prepare(ctx context.Context) error {
	if err := c.locate(ctx); err != nil {
		return fmt.Errorf("opening the repository in %s: %w", c.dir, err)
	}
	c.residents = allResidents
	c.cat = newCatFile(c)
	c.updater = &resident{clone: c, args: []string{"update-ref", "--no-deref", "--stdin", "-z"}}
	c.trees = newTreeCache(treeCacheSize)
	c.fetches = newFetchQueue()
	c.listed = newRemoteRefs()
	return nil
}

// locate reads the configuration, the directories and the object format.
func (c *Clone) locate(ctx context.Context) error {
	config, file, err := c.readConfig(ctx)
	if err != nil {
		return err
	}
	c.config = config
	// The name of the file is relative to the top of the checkout, which dir usually is.
	if (file == "config" || file == ".git/config") && !hasSetting(config, "extensions.objectformat", "") {
		dir, absErr := filepath.Abs(c.dir)
		dir, linkErr := filepath.EvalSymlinks(dir)
		c.common = filepath.Join(dir, filepath.Dir(file))
		c.objects = filepath.Join(c.common, "objects")
		if isRepository(c.common) && absErr == nil && linkErr == nil {
			c.atTop = true
			c.hash, err = hashNamed("sha1")
			return err
		}
	}
	out, err := c.git(ctx, "rev-parse", "--path-format=absolute", "--show-object-format", "--git-common-dir", "--git-path", "objects")
	if err != nil {
		return err
	}
	format, dirs, _ := strings.Cut(strings.TrimRight(string(out), "\n"), "\n")
	c.common, c.objects, _ = strings.Cut(dirs, "\n")
	c.hash, err = hashNamed(format)
	return err
}

// isRepository reports whether dir is a git directory that has no links in place of its parts.
func isRepository(dir string) bool {
	for _, name := range []string{".", "HEAD", "objects", "refs"} {
		if info, err := os.Lstat(filepath.Join(dir, name)); err != nil || info.Mode()&fs.ModeSymlink != 0 {
			return false
		}
	}
	return true
}

func (c *Clone) setConfig(ctx context.Context, key, value string) error {
	if _, err := c.git(ctx, "config", "--replace-all", key, value); err != nil {
		return fmt.Errorf("configuring the clone %s: %w", c.dir, err)
	}
	return nil
}

// Remote is the remote's name, "" when the repository has none.
func (c *Clone) Remote() string { return c.remote }

// Owned tells whether the clone was made by Open. In a checkout of the user's a
// write that could not be pushed stays as a local fact; in a clone of ours it
// does not.
func (c *Clone) Owned() bool { return c.owned }

// Dir is where git runs: the bare clone, or the user's checkout.
func (c *Clone) Dir() string { return c.dir }

// Close ends the processes that read objects and move refs, as idleness does. The
// clone stays usable.
func (c *Clone) Close() {
	c.cat.end()
	c.updater.end()
}

// Maintain packs what has piled up, when git thinks it is time. Fetch never
// does, so that no fetch waits for it; call it now and then.
func (c *Clone) Maintain(ctx context.Context) error {
	c.clearLocks() // which is not possible while it packs
	c.health.packing.Add(1)
	defer c.health.packing.Add(-1)
	if _, err := c.git(ctx, "gc", "--auto", "--quiet"); err != nil {
		return fmt.Errorf("packing the repository in %s: %w", c.dir, err)
	}
	return nil
}
