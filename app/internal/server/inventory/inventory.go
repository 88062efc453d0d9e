// Package inventory lists a repository's roots with what each has applied and what it waits for.
// It reads git and the ledger, so the result does not depend on which host applied.
package inventory

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Place is an environment of a workspace project.
type Place = mergestatus.Place

// Merge is a commit of an environment's branch. Pull is 0 if no pull request is recorded.
type Merge struct {
	Commit string
	Pull   int
	// Unsure reports that the ledger does not say which roots it changed.
	Unsure bool
}

// Root is a root, or another kind of step, in one environment.
type Root struct {
	Name, Dir string
	// Needs are its direct upstream roots, and Depth is the length of the longest chain of them.
	Needs []string
	Depth int
	// Reads are the roots whose outputs it reads.
	Reads []string
	// Outputs are the names that its code declares. They are all of them only if OutputsKnown.
	Outputs      []string
	OutputsKnown bool
	// Applied is the newest merge that changed the root and has been applied to it. Pending are the later ones.
	Applied Merge
	Pending []Merge
}

// Env has the roots of an environment, sorted by name.
type Env struct {
	Place

	Settings    project.Env
	Declaration *project.Declaration
	Roots       []Root

	overview rootstate.Overview
}

// MayBeApplying reports whether the ledger or the newest run says that an apply is running.
func (e Env) MayBeApplying() bool {
	applying := func(s record.Stop) bool { return s.Cause == record.Applying }
	return e.overview.Run.Status == rootstate.Running || slices.ContainsFunc(slices.Collect(maps.Values(e.overview.Holds.Stopped)), applying)
}

// Facts returns the facts about each of its roots, in their order.
func (e Env) Facts() (roots []mergestatus.Root) {
	for _, r := range e.Roots {
		root := mergestatus.Root{Place: e.Place, Name: r.Name, Env: &e.overview, Applied: r.Applied.Commit}
		if n := len(r.Pending); n > 0 {
			root.Pending = r.Pending[n-1].Commit
		}
		roots = append(roots, root)
	}
	return roots
}

// Repo is what could be read of a repository. Problems say what is missing or may be outdated.
type Repo struct {
	Client   *repository.Client
	Envs     []Env
	Ruled    []Ruled
	Problems []string
}

// Reader reads repositories. It is safe for concurrent use.
type Reader struct {
	Stage *stage.Stage
	Open  func(ctx context.Context, repoKey string) (*repository.Client, error)

	mu     sync.Mutex
	caches map[cacheKey]*cache
}

type cacheKey struct{ repo, branch string }

// cache has what is expensive to read of a branch.
type cache struct {
	mu      sync.Mutex
	tip     string
	envs    []Env // as tip declares them
	applied map[Place]checkpoint
	lines   map[Place]mainline
}

// mainline is valid while the branch and the ledger are at the same commits.
type mainline struct {
	tip, ledger string
	commits     []git.Commit
	line        rootstate.Line
}

func (c *cache) mainline(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, branch string, at Place) (mainline, error) {
	if known := c.lines[at]; known.tip == c.tip && known.ledger == snap.Tip() {
		return known, nil
	}
	commits, err := repository.MainlineOf(client, snap, at.Env, at.Project).Of(ctx, branch)
	if err != nil {
		return mainline{}, err
	}
	c.lines[at] = mainline{tip: c.tip, ledger: snap.Tip(), commits: commits, line: rootstate.NewLine(repository.SHAs(commits))}
	return c.lines[at], nil
}

func (r *Reader) cacheOf(key cacheKey) *cache {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.caches == nil {
		r.caches = map[cacheKey]*cache{}
	}
	if r.caches[key] == nil {
		r.caches[key] = &cache{applied: map[Place]checkpoint{}, lines: map[Place]mainline{}}
	}
	return r.caches[key]
}

const fetchTimeout = 20 * time.Second

// Read lists the environments of the default branch, of the branches that it names, and of others.
func (r *Reader) Read(ctx context.Context, repoKey string, others []string, runs map[Place]rootstate.Run) (Repo, error) {
	client, err := r.Open(ctx, repoKey)
	if err != nil {
		return Repo{}, err
	}
	repo := Repo{Client: client}
	err = r.eachBranch(ctx, &repo, others, "roots", func(bound repository.Bound, branch string) error {
		rulesErr := repo.addRules(ctx, bound.EnvsOf(branch, r.Stage.DefaultEnv))
		return cmp.Or(r.readBranch(ctx, &repo, r.cacheOf(cacheKey{repoKey, branch}), bound, branch, runs), rulesErr)
	})
	return repo, err
}

// eachBranch fetches and reads the branches that Read lists. An error is added to repo.Problems, with what as its
// subject.
func (r *Reader) eachBranch(ctx context.Context, repo *Repo, others []string, what string, read func(_ repository.Bound, branch string) error) error {
	branches := append([]string{repo.Client.DefaultBranch}, others...)
	for i := 0; i < len(branches); i++ {
		branch := branches[i]
		if slices.Index(branches, branch) < i {
			continue
		}
		bound, err := repo.fetch(ctx, branch)
		if err == nil {
			for _, env := range bound.Envs(r.Stage.DefaultEnv) {
				branches = append(branches, env.Branch)
			}
			err = read(bound, branch)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && !errors.Is(err, project.ErrNoDeclaration) && !errors.Is(err, repository.ErrGone) {
			repo.Problems = append(repo.Problems, "Cannot read the "+what+" of "+branch+": "+r.Stage.Words(ctx, err))
		}
	}
	return nil
}

// fetch updates a branch and the ledger, because CI jobs and other replicas write to them too.
func (repo *Repo) fetch(ctx context.Context, branch string) (repository.Bound, error) {
	// Jobs share the clone, so closing a page must not kill git.
	fetching, cancel := context.WithTimeout(context.WithoutCancel(ctx), fetchTimeout)
	defer cancel()
	client := repo.Client
	if !client.Look(fetching, branch) {
		if _, err := client.TipOf(fetching, branch); errors.Is(err, repository.ErrGone) {
			return repository.Bound{}, err
		}
		client.Unreachable = true
		repo.Problems = append(repo.Problems, "Cannot fetch "+branch+" or verify the ledger, so this page may be outdated.")
	}
	snap, err := client.Ledger.Offline(ctx)
	if err != nil {
		return repository.Bound{}, err
	}
	client.GoOn(branch, snap)
	tip, err := client.TipOf(ctx, branch)
	if err != nil {
		return repository.Bound{}, err
	}
	return client.BoundAt(ctx, tip)
}

func (r *Reader) readBranch(ctx context.Context, repo *Repo, c *cache, bound repository.Bound, branch string, runs map[Place]rootstate.Run) error {
	client, places := repo.Client, bound.Places(branch, r.Stage.DefaultEnv)
	if len(places) == 0 {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tip != bound.Commit {
		envs, err := declared(ctx, r.Stage, client, bound.Declaration, places)
		if err != nil {
			return err
		}
		c.tip, c.envs = bound.Commit, envs
	}
	for _, env := range c.envs {
		main, lineErr := c.mainline(ctx, client, snap, branch, env.Place)
		lastGreen, err := repository.LastGreen(ctx, client, main.commits)
		policy, policyErr := guards.InForce(ctx, client, snap, guards.PolicyOf(bound.Declaration, env.Settings), env.Project)
		if err := errors.Join(lineErr, policyErr, err); err != nil {
			return err
		}
		env.Settings.ApplyOnMerge = policy.Env.ApplyOnMerge
		p := progress{Env: env, snap: snap, last: c.applied[env.Place]}
		p.view = rootstate.Overview{Line: main.line, Settings: env.Settings, Green: lastGreen, GreenOnMerge: bound.Green != nil && bound.Green.OnMerge, Run: runs[env.Place]}
		if err := p.read(); err != nil {
			return err
		}
		env.Roots = p.roots()
		env.overview = p.view
		c.applied[env.Place] = p.last
		repo.Envs = append(repo.Envs, env)
	}
	return nil
}
