package app

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/selectors"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// lookUpAge is how long the overview reuses the forge's answers about repositories that are not served.
const lookUpAge = 5 * time.Minute

// settingsCheck finds the settings that select nothing, for the overview. It reads the clones as they were last fetched.
type settingsCheck struct {
	*sites

	stage *stage.Stage

	turn     sync.Mutex
	envs     map[string]envsAt // by key
	others   map[string]bool
	lookedUp time.Time
}

type envsAt struct {
	tip  string
	envs []selectors.Env
}

// Unmatched returns the settings that select nothing, and leaves out those that it cannot judge. With an error, the list
// is partial.
func (c *settingsCheck) Unmatched(ctx context.Context) ([]selectors.Finding, error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	entries := selectors.Entries(c.config)
	known, err := c.known(ctx, entries)
	return selectors.Check(entries, known).Unmatched, err
}

func (c *settingsCheck) known(ctx context.Context, entries []selectors.Entry) (selectors.Known, error) {
	known := selectors.Known{Resolve: c.config.Named, Partial: true}
	stored, err := c.active(ctx)
	if err != nil {
		return known, err
	}
	matches, err := c.matches.Recent(ctx)
	known.Partial = err != nil
	if c.now().Sub(c.lookedUp) >= lookUpAge {
		c.others = matching.LookUpUnserved(ctx, c.config, c.forges.For)
		c.lookedUp = c.now()
	}
	known.Exists = maps.Clone(c.others)
	for _, repo := range stored {
		matches = slices.DeleteFunc(matches, func(match engine.Repo) bool { return match.Key() == repo.Key() })
		served := selectors.Repository{Repo: poolName(c.listedAs, repo.Repo)}
		served.ID = repo.ID
		if envs, roots := known.Needs(entries, served.Repo); envs {
			var readErr error
			served.Envs, readErr = c.envsOf(ctx, repo, roots)
			served.Unread = readErr != nil // the repository's statuses report the error
		}
		known.Served = append(known.Served, served)
	}
	for _, match := range matches {
		known.Served = append(known.Served, selectors.Repository{Repo: match})
	}
	c.addNamed(&known, entries)
	return known, err
}

// addNamed adds the named repositories that are missing, archived or not read yet.
func (c *settingsCheck) addNamed(known *selectors.Known, entries []selectors.Entry) {
	for _, listed := range c.reached() {
		repo, err := c.config.Named(listed.Name)
		switch {
		case err != nil || !c.config.Names(repo):
		case errors.Is(listed.Err, forges.ErrNotFound):
			known.AddMissing(entries, repo)
		case errors.Is(listed.Err, matching.ErrArchived), listed.Key == "":
			known.Served = append(known.Served, selectors.Repository{Repo: repo, Unread: listed.Key == ""})
		}
	}
}

// envsOf returns the environments that a repository's default branch declares. It checks the branch out only if withRoots
// is set.
func (c *settingsCheck) envsOf(ctx context.Context, repo store.Repo, withRoots bool) ([]selectors.Env, error) {
	ctx = context.WithoutCancel(ctx) // jobs share the clone
	client, err := c.read(ctx, repo.Key())
	if err != nil {
		return nil, err
	}
	tip, err := client.Clone.Resolve(ctx, client.BranchRef(repo.DefaultBranch))
	if last := c.envs[repo.Key()]; err != nil || last.tip == tip {
		return last.envs, err
	}
	d, err := client.Declaration(ctx, tip)
	if errors.Is(err, project.ErrNoDeclaration) {
		c.envs[repo.Key()] = envsAt{tip: tip}
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var projects []project.Project
	if withRoots {
		projects, _ = c.projectsAt(ctx, client, tip) // on an error, the roots count as unknown
	}
	envs := selectors.EnvsOf(d, projects, c.config.DefaultEnv)
	c.envs[repo.Key()] = envsAt{tip, envs}
	return envs, nil
}

func (c *settingsCheck) projectsAt(ctx context.Context, client *repository.Client, commit string) ([]project.Project, error) {
	dir := filepath.Join(c.stage.Dir, "plan-"+c.stage.NewID()) // a restart removes directories with this prefix
	defer os.RemoveAll(dir)
	checkout, release, err := repository.Borrow(ctx, client, commit, filepath.Join(dir, "tree"))
	if err != nil {
		return nil, err
	}
	defer release()
	return checkout.Workspace.Projects, nil
}
