package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// checkout is the repository a command runs in.
type checkout struct {
	client *repository.Client
	job    job
	top    string // directory that holds .git
	// state is the directory for the files of runs. It is inside the git directory that all worktrees share, so that it
	// is in no commit or artifact, and planned code cannot see it.
	state string
	rel   string // working directory below top, slash-separated, "." at top
	// shallow says why a shallow clone could not be deepened.
	shallow error
}

// name returns the repository's name from the forge or the CI job, or else the name of the checkout's directory.
func (c *checkout) name() string {
	for _, repo := range []engine.Repo{c.client.Repo, c.job.repo} {
		if repo.Owner != "" && repo.Name != "" {
			return repo.FullName()
		}
	}
	return filepath.Base(c.top)
}

// open opens the repository around the working directory, without connecting to the forge. kind is the type of forge,
// such as "github", or "" to detect it from environment variables.
func (h *Host) open(ctx context.Context, kind string) (*checkout, error) {
	if err := checkForge(kind); err != nil {
		return nil, err
	}
	if err := config.Mistyped(h.Environ); err != nil {
		return nil, &ExitError{Code: Misused, Err: err}
	}
	top, err := topOf(h.Dir)
	if err != nil {
		return nil, err
	}
	gitDir, err := commonDir(top)
	if err != nil {
		return nil, err
	}
	rel, err := filepath.Rel(top, h.Dir)
	if err != nil {
		return nil, fmt.Errorf("finding %s in the checkout: %w", h.Dir, err)
	}
	job, err := h.process().job(kind)
	if err != nil {
		return nil, err
	}
	client := &repository.Client{Repo: engine.Repo{Instance: job.repo.Instance}}
	clone, err := git.Existing(ctx, top, h.gitAccess(job, top, client))
	if err != nil {
		return nil, err
	}
	holder, err := lease.NewHolder()
	if err != nil {
		return nil, err
	}
	client.Clone, client.Ledger, client.Leases = clone, ledger.Open(clone, h.Now), lease.Open(clone, holder, lease.SystemClock())
	return &checkout{
		shallow: h.deepen(ctx, clone),
		job:     job, top: top, state: filepath.Join(gitDir, "chant"), rel: filepath.ToSlash(rel),
		client: client,
	}, nil
}

// gitAccess lets git act as the forge token's account. The client's forge is connected later.
func (h *Host) gitAccess(j job, top string, client *repository.Client) git.Access {
	_, token := h.process().token(j.repo.Instance.Kind)
	inside, err := filepath.Rel(cmp.Or(h.process().env("GITHUB_WORKSPACE"), h.process().env("CI_PROJECT_DIR")), top)
	return git.Access{
		Server: j.server, Token: token, PushToken: h.pushToken(j), Trusted: err == nil && filepath.IsLocal(inside),
		Account: func(ctx context.Context) (git.Person, error) {
			if client.Forge == nil {
				return git.Person{}, errors.ErrUnsupported
			}
			name, email, err := client.Forge.Committer(ctx)
			return git.Person{Name: name, Email: email}, err
		},
	}
}

// deepen completes a shallow clone, since merge bases and commit ranges need the history.
func (h *Host) deepen(ctx context.Context, clone *git.Clone) error {
	if !clone.Shallow() {
		return nil
	}
	h.out().progress("the clone is shallow; fetching its history")
	if err := clone.Deepen(ctx, ledger.Branch); err != nil {
		h.out().warnf("%v: %v", errShallow, err)
		return errShallow
	}
	if clone.Shallow() { // often only for a branch that the remote has deleted
		h.out().warnf("part of the clone is still shallow, because the remote does not have its history")
	}
	return nil
}

var errShallow = errors.New("the clone is shallow and its history could not be fetched; run `git fetch --unshallow`, or check out with fetch-depth: 0 (GIT_DEPTH: 0 on GitLab)")

// openWith also connects to the forge, unless kind is empty.
func (h *Host) openWith(ctx context.Context, kind string) (*checkout, error) {
	c, err := h.open(ctx, kind)
	if err == nil {
		err = c.shallow
	}
	if err != nil || kind == "" {
		return c, err
	}
	c.client.Forge, c.client.Repo, err = h.connect(ctx, &c.job)
	return c, err
}

var errNotGit = errors.New("not inside a git checkout; run this where the repository is checked out")

// topOf walks up to the directory that holds .git.
func topOf(dir string) (string, error) {
	for {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errNotGit
		}
		dir = parent
	}
}

// commonDir is the git directory that all worktrees of a checkout share
// (gitrepository-layout: a linked worktree has a .git file that names its own
// directory, and commondir in it leads to the shared one).
func commonDir(top string) (string, error) {
	path := filepath.Join(top, ".git")
	info, err := os.Stat(path)
	if err != nil {
		return "", fmt.Errorf("finding the git directory: %w", err)
	}
	if info.IsDir() {
		return path, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("finding the git directory: %w", err)
	}
	own, ok := strings.CutPrefix(strings.TrimSpace(string(text)), "gitdir: ")
	if !ok {
		return "", fmt.Errorf("finding the git directory: %s has no gitdir line", path)
	}
	own = below(top, own)
	text, err = os.ReadFile(filepath.Join(own, "commondir"))
	if errors.Is(err, fs.ErrNotExist) {
		return own, nil
	}
	if err != nil {
		return "", fmt.Errorf("finding the git directory: %w", err)
	}
	return below(own, strings.TrimSpace(string(text))), nil
}

func below(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

// resolve names a commit by a revision, which may be a branch that is only on
// the remote.
func (c *checkout) resolve(ctx context.Context, rev string) (string, error) {
	sha, err := c.client.Clone.Resolve(ctx, rev)
	if remote := c.client.Clone.Remote(); errors.Is(err, git.ErrUnknownRevision) && remote != "" {
		if onRemote, remoteErr := c.client.Clone.Resolve(ctx, "refs/remotes/"+remote+"/"+rev); remoteErr == nil {
			return onRemote, nil
		}
	}
	if err != nil {
		return "", fmt.Errorf("%w; correct it, or fetch it with its history", err)
	}
	return sha, nil
}

// atBase reads the declaration whose rules govern approvals: that of the remote's default branch, else of main or
// master, else of HEAD.
func (c *checkout) atBase(ctx context.Context) (*project.Declaration, error) {
	revs := []string{"refs/heads/main", "refs/heads/master", "HEAD"}
	if remote := c.client.Clone.Remote(); remote != "" {
		tracked := "refs/remotes/" + remote + "/"
		revs = append([]string{tracked + "HEAD", tracked + "main", tracked + "master"}, revs...)
	}
	for _, rev := range revs {
		sha, err := c.client.Clone.Resolve(ctx, rev)
		if errors.Is(err, git.ErrUnknownRevision) {
			continue
		}
		if err != nil {
			return nil, err
		}
		return c.client.Declaration(ctx, sha)
	}
	return nil, errors.New("the checkout has no commit yet; commit chant.workspace.json first")
}

// trustedBranch returns the remote's branch that atBase reads, or "" if that reads a local one.
func (c *checkout) trustedBranch(ctx context.Context) string {
	if c.client.Clone.Remote() == "" {
		return ""
	}
	for _, branch := range []string{cmp.Or(c.client.Clone.RemoteHead(ctx), "main"), "main", "master"} {
		if _, err := c.client.Clone.Resolve(ctx, c.client.BranchRef(branch)); err == nil {
			return branch
		}
	}
	return ""
}

// projectName returns the workspace project that the working directory is in, and refuses a --member that names another.
func (c *checkout) projectName(d *project.Declaration, flag string) (string, error) {
	owner := ""
	if d != nil {
		if m, ok := d.ProjectOf(c.rel); ok && m.Kind == "chant" && m.Dir != "." {
			owner = m.Name
		}
	}
	if flag == "" || flag == owner {
		return owner, nil
	}
	if owner == "" {
		return "", Misuse("--member %s: the working directory is in the root project; run this in the member's directory", flag)
	}
	return "", Misuse("--member %s: the working directory belongs to member %s", flag, owner)
}
