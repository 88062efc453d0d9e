package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/engine"
)

const (
	// fewRepositories is how many are scanned without being selected.
	fewRepositories = 20
	// scanTime is how long the page waits for all scans.
	scanTime = 25 * time.Second
)

// scans has the results of init's scan, by owner/name.
type scans map[string]*onboarding.Summary

// scanSome scans the selected repositories, and then the others if they are few. It leaves out those that take too long.
func scanSome(ctx context.Context, conn connection, c *config.Config, repos []engine.Repo, selected []string) scans {
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	var due []engine.Repo
	for _, repo := range repos {
		if hasName(selected, repo.FullName()) {
			due = slices.Insert(due, 0, repo)
		} else if len(repos) <= fewRepositories {
			due = append(due, repo)
		}
	}
	found := scans{}
	var mu sync.Mutex
	var all errgroup.Group
	all.SetLimit(4)
	for _, named := range due {
		all.Go(func() error {
			repo, err := find(ctx, conn, named, c)
			if err != nil {
				return err
			}
			summary := repo.Summarize(ctx)
			mu.Lock()
			defer mu.Unlock()
			if ctx.Err() == nil {
				found[named.FullName()] = &summary
			}
			return nil
		})
	}
	_ = all.Wait() // saving checks the access to those that are selected
	return found
}

// suggest returns the repositories with a declaration, or else the only one that could get one.
// It suggests none among several owners, because anyone can install a public app.
func (s scans) suggest(repos []engine.Repo) []string {
	var declared, possible []string
	for _, repo := range repos {
		switch scan := s[repo.FullName()]; {
		case repo.Owner != repos[0].Owner:
			return nil
		case scan != nil && scan.Declared:
			declared = append(declared, repo.FullName())
		case scan == nil || scan.Roots+scan.Manifests > 0 || len(repos) == 1:
			possible = append(possible, repo.FullName())
		}
	}
	if len(declared) == 0 && len(possible) == 1 {
		return possible
	}
	return declared
}

func (s scans) needOf(repository, env string) scaffold.Need {
	if scan := s[repository]; scan != nil {
		return scan.Needs[env]
	}
	return scaffold.Need{}
}

// needNothing reports whether the scans show that no environment of the repositories needs credentials.
func (s scans) needNothing(repositories []string) bool {
	for _, name := range repositories {
		scan := s[name]
		if scan == nil || len(scan.Envs) == 0 || slices.ContainsFunc(scan.Envs, func(env string) bool { return !scan.Needs[env].None }) {
			return false
		}
	}
	return len(repositories) > 0
}

// unknownEnvs warns of credentials for an environment that the scan did not find.
func unknownEnvs(entries []entry, found scans) (notes []string) {
	for _, e := range entries {
		if scan := found[e.Repository]; scan != nil && len(scan.Envs) > 0 && !slices.Contains(scan.Envs, e.Env) {
			notes = append(notes, fmt.Sprintf("%s has credentials for %s, but its environments are %s; chant setup changes them", e.Repository, e.Env, strings.Join(scan.Envs, ", ")))
		}
	}
	return notes
}
