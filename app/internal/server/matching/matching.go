// Package matching finds the repositories with a declaration among those that match a pattern.
// An organisation may have hundreds of others, so it never clones one, and limits its requests.
package matching

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const (
	// One sweep checks at most these numbers of new and of known repositories.
	firstChecks, laterChecks = 200, 20
	// listAge is multiplied by the number of repositories to give how long their list is reused, because a longer list
	// takes more requests.
	listAge = 200 * time.Millisecond
)

// ErrArchived is the error of work on a repository that its forge has archived.
var ErrArchived = errors.New("the repository is archived")

// Finder is safe for concurrent use.
type Finder struct {
	// List asks the forges for the matches.
	List func(context.Context) ([]engine.Repo, error)
	// Declared reports whether a commit has a declaration. An empty sha means the default branch.
	Declared func(ctx context.Context, repo engine.Repo, sha string) (bool, error)
	Now      func() time.Time

	mu      sync.Mutex
	matches []engine.Repo
	listed  time.Time
	checked map[string]time.Time // by key
}

// Refresh lists the matches.
func (f *Finder) Refresh(ctx context.Context) ([]engine.Repo, error) {
	matches, err := f.List(ctx)
	if err != nil {
		return matches, fmt.Errorf("finding the repositories that match a pattern: %w", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.matches = slices.Clone(matches)
	f.listed = f.Now()
	return matches, nil
}

// Recent is Refresh, but may reuse the last list.
func (f *Finder) Recent(ctx context.Context) ([]engine.Repo, error) {
	f.mu.Lock()
	matches := slices.Clone(f.matches)
	age := f.Now().Sub(f.listed)
	f.mu.Unlock()
	if age < time.Duration(len(matches))*listAge {
		return matches, nil
	}
	return f.Refresh(ctx)
}

// Reveals reports whether an event leads to a declaration, on the default branch or in a pull request.
func (f *Finder) Reveals(ctx context.Context, repo engine.Repo, event engine.Event) (bool, error) {
	if pull, ok := event.(engine.ChangeUpdated); ok {
		return f.Declared(ctx, repo, pull.Head)
	}
	if _, ok := event.(engine.BranchPushed); ok {
		return f.Declared(ctx, repo, "")
	}
	return false, nil
}

// EachDeclared checks the repositories whose turn it is, and calls found for those with a declaration.
func (f *Finder) EachDeclared(ctx context.Context, repos []engine.Repo, found func(engine.Repo) error) error {
	var errs []error
	for _, repo := range f.due(repos) {
		declared, err := f.Declared(ctx, repo, "")
		if _, limited := errors.AsType[*forges.RateLimited](err); limited || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		if declared {
			err = found(repo)
		}
		errs = append(errs, err)
		f.markChecked(repo)
	}
	return errors.Join(errs...)
}

// due returns the newest repositories that were never checked, and then those that were checked longest ago.
func (f *Finder) due(repos []engine.Repo) []engine.Repo {
	f.mu.Lock()
	defer f.mu.Unlock()
	var first, later []engine.Repo
	for _, repo := range repos {
		if f.checked[repo.Key()].IsZero() {
			first = append(first, repo)
		} else {
			later = append(later, repo)
		}
	}
	slices.SortFunc(first, func(a, b engine.Repo) int { return cmp.Compare(b.ID, a.ID) })
	slices.SortFunc(later, func(a, b engine.Repo) int { return f.checked[a.Key()].Compare(f.checked[b.Key()]) })
	return slices.Concat(first[:min(len(first), firstChecks)], later[:min(len(later), laterChecks)])
}

func (f *Finder) markChecked(repo engine.Repo) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.checked == nil {
		f.checked = map[string]time.Time{}
	}
	f.checked[repo.Key()] = f.Now()
}
