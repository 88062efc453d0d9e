package github

import (
	"context"
	"errors"
	"fmt"
	"time"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// verifiedFor is how long a name is used after a response tied it to the repository's ID.
// It covers the requests of about one job.
const verifiedFor = 5 * time.Second

type verifiedName struct {
	repo engine.Repo
	at   time.Time
}

// route returns a path below a repository, under a name that is verified to be its own.
func (c *Conn) route(ctx context.Context, repo engine.Repo, format string, args ...any) (string, error) {
	repo, err := c.current(ctx, repo)
	if err != nil {
		return "", err
	}
	base, err := repoPath(repo)
	return base + fmt.Sprintf(format, args...), err
}

// current returns a repository under its present name. One without an ID is identified by its name.
func (c *Conn) current(ctx context.Context, repo engine.Repo) (engine.Repo, error) {
	if last, fresh := c.lastName(repo); repo.Instance == c.Instance() && (fresh || repo.ID <= 0) {
		return last, nil
	}
	found, err := c.locate(ctx, repo)
	return c.repo(found), err
}

// locate reads a repository by its last known name. If that name is gone or belongs to another
// repository, it searches the credential's repositories for the ID.
func (c *Conn) locate(ctx context.Context, repo engine.Repo) (*gogithub.Repository, error) {
	if repo.Instance != c.Instance() {
		return nil, fmt.Errorf("github: %s is not on %s", repo.Key(), c.Instance())
	}
	last, _ := c.lastName(repo)
	found, missing := c.readRepo(ctx, last)
	if repo.ID <= 0 || !errors.Is(missing, forges.ErrNotFound) {
		return found, missing
	}
	all, err := c.accessible(ctx)
	if _, forbidden := errors.AsType[*forges.Forbidden](err); err != nil && !forbidden { // a job's token cannot list
		return nil, err
	}
	for _, other := range all {
		if other.GetID() == repo.ID {
			return c.readRepo(ctx, c.repo(other))
		}
	}
	return nil, missing
}

func (c *Conn) readRepo(ctx context.Context, repo engine.Repo) (*gogithub.Repository, error) {
	path, err := repoPath(repo)
	if err != nil {
		return nil, err
	}
	var found gogithub.Repository
	if err := c.get(ctx, "reading "+repo.FullName(), "metadata:read", path, &found); err != nil {
		return nil, err
	}
	return &found, c.verify(repo, &found)
}

// selfVerifying runs a read whose response names its repository, which saves the request that
// would verify the name. read passes that repository to verify.
func (c *Conn) selfVerifying(ctx context.Context, repo engine.Repo, read func(base string) error) error {
	last, _ := c.lastName(repo)
	base, err := repoPath(last)
	if err == nil && repo.Instance == c.Instance() {
		if err = read(base); !errors.Is(err, forges.ErrNotFound) {
			return err
		}
	}
	found, lookErr := c.locate(ctx, repo)
	if lookErr != nil {
		return lookErr
	}
	if c.repo(found).FullName() == last.FullName() {
		return err
	}
	if base, err = repoPath(c.repo(found)); err != nil {
		return err
	}
	return read(base)
}

// verify checks that a response is about the wanted repository, and stores the name it gives.
func (c *Conn) verify(want engine.Repo, found *gogithub.Repository) error {
	got := c.repo(found)
	if got.ID <= 0 {
		return fmt.Errorf("reading %s: the response has no repository", want.FullName())
	}
	if want.ID > 0 && got.ID != want.ID {
		return fmt.Errorf("%s is now a different repository from %s: %w", got.FullName(), want.Key(), forges.ErrNotFound)
	}
	c.all.confirm(got)
	c.namesMu.Lock()
	defer c.namesMu.Unlock()
	c.names[got.ID] = verifiedName{got, c.all.config.Now()}
	return nil
}

func (c *Conn) lastName(repo engine.Repo) (last engine.Repo, fresh bool) {
	c.namesMu.Lock()
	defer c.namesMu.Unlock()
	known, ok := c.names[repo.ID]
	if !ok {
		return repo, false
	}
	// If the caller's name differs from the cached one, the repository may have been renamed, so verify it again.
	return known.repo, known.repo == repo && c.all.config.Now().Sub(known.at) < verifiedFor
}
