package app

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

func (s *sites) newFinder() *matching.Finder {
	return &matching.Finder{List: s.installedMatches, Declared: s.declared, Now: s.now}
}

// onlyMatches reports whether a repository is served only through a pattern such as acme/*. That is false if the settings
// list it under an earlier name.
func (s *sites) onlyMatches(repo engine.Repo) bool {
	if !s.config.OnlyMatches(repo) {
		return false
	}
	_, named := s.listedAs(repo)
	return !named
}

// installedMatches asks each forge that has a pattern. With an error, it returns the matches of the other forges.
func (s *sites) installedMatches(ctx context.Context) (matches []engine.Repo, _ error) {
	var errs []error
	for _, c := range s.forges {
		if !slices.ContainsFunc(s.config.Patterns(), func(pattern engine.Repo) bool { return pattern.Instance == c.instance }) {
			continue
		}
		repos, err := c.installed(ctx)
		errs = append(errs, err)
		matches = append(matches, repos...)
	}
	return slices.DeleteFunc(matches, func(repo engine.Repo) bool { return !s.onlyMatches(repo) }), errors.Join(errs...)
}

// declared reports whether a commit has a declaration. It is false for a repository that is empty or that chant cannot
// see.
func (s *sites) declared(ctx context.Context, repo engine.Repo, sha string) (found bool, err error) {
	forge, err := s.forges.For(ctx, repo)
	if err == nil {
		found, err = repository.DeclaredOnForge(ctx, forge, repo, sha)
	}
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	return found, err
}

// Ignores implements jobs.Sites. A repository that only matches a pattern is stored once it has shown a declaration.
func (s *sites) Ignores(ctx context.Context, repo engine.Repo, event engine.Event) (bool, error) {
	if !s.onlyMatches(repo) {
		return false, nil
	}
	if _, err := s.repos.Get(ctx, repo.Key()); !errors.Is(err, store.ErrNotFound) {
		return false, err
	}
	declared, err := s.matches.Reveals(ctx, repo, event)
	return !declared, err
}

// Matched implements jobs.Sites. It reads the stored repositories, so they are swept even if the forge's list fails.
func (s *sites) Matched(ctx context.Context) ([]string, error) {
	if len(s.config.Patterns()) == 0 {
		return nil, nil
	}
	findErr := s.findMatches(ctx)
	stored, err := s.storedMatches(ctx)
	if err != nil {
		return nil, err
	}
	matched := map[string]string{}
	for _, repo := range stored {
		matched[repo.Instance.Host+"/"+repo.FullName()] = repo.Key()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.matched = matched
	return slices.Sorted(maps.Keys(matched)), findErr
}

// storedMatches returns the stored repositories that are served only through a pattern, and are not archived.
func (s *sites) storedMatches(ctx context.Context) ([]store.Repo, error) {
	stored, err := s.active(ctx)
	return slices.DeleteFunc(stored, func(repo store.Repo) bool { return !s.onlyMatches(repo.Repo) }), err
}

// recheckUnlisted asks the forge about each stored repository that matches a pattern but is missing from its list,
// because the list leaves out archived ones.
func (s *sites) recheckUnlisted(ctx context.Context, matches []engine.Repo) error {
	listed := map[string]bool{}
	for _, repo := range matches {
		listed[repo.Key()] = true
	}
	stored, err := s.storedMatches(ctx)
	errs := []error{err}
	for _, repo := range stored {
		s.mu.Lock()
		gone := errors.Is(s.asked[repo.Instance.Host+"/"+repo.FullName()], forges.ErrNotFound) // its sweep keeps checking
		s.mu.Unlock()
		if listed[repo.Key()] || gone {
			continue
		}
		if _, err := s.askByKey(ctx, repo.Key()); !errors.Is(err, forges.ErrNotFound) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// findTimeout leaves a sweep enough time for its other work.
const findTimeout = 2 * time.Minute

// findMatches stores the repositories that match a pattern and have gained a declaration. It also updates the names and
// webhooks of those that are stored already.
func (s *sites) findMatches(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	matches, err := s.matches.Refresh(ctx)
	errs := []error{err}
	if err == nil {
		errs = append(errs, s.recheckUnlisted(ctx, matches))
	}
	serve := func(repo engine.Repo) error { return errors.Join(s.Know(ctx, repo), s.addWebhook(ctx, repo)) }
	var unused []engine.Repo
	for _, repo := range matches {
		if _, err := s.repos.Get(ctx, repo.Key()); errors.Is(err, store.ErrNotFound) {
			unused = append(unused, repo)
		} else {
			errs = append(errs, serve(repo))
		}
	}
	err = s.matches.EachDeclared(ctx, unused, serve)
	return errors.Join(append(errs, err)...)
}

// addWebhook does for a repository that matches a pattern what the setup page does for a named repository. An operator
// who configures the forge in a file manages its webhooks, and an app has one for all repositories.
func (s *sites) addWebhook(ctx context.Context, repo engine.Repo) error {
	all := s.config.Forges()
	at := slices.IndexFunc(all, func(f config.Connection) bool {
		return f.Instance == repo.Instance && f.AppID == 0 && slices.Contains(s.config.StoredKeys(), f.Key+".webhookSecrets")
	})
	if at < 0 || !s.onlyMatches(repo) {
		return nil
	}
	// The forge does not reveal the secret, so a checksum tells whether a later setup has outdated the webhook.
	row := "webhook " + repo.Key()
	want := sha256.Sum256(append([]byte(s.config.ExternalURL+" "), all[at].Secrets()[0]...))
	if stored, err := s.settings.Get(ctx, row); err == nil && bytes.Equal(stored, want[:]) {
		return nil
	}
	forge, err := s.forges.For(ctx, repo)
	if err == nil {
		err = onboarding.EnsureWebhook(ctx, forge, repo, s.config)
	}
	if err != nil {
		return under(repo.FullName(), err)
	}
	return s.settings.Put(ctx, s.db.Write, row, want[:], s.now())
}

// declaredAmong names the repositories among matches that have a declaration on their default branch.
func (s *sites) declaredAmong(ctx context.Context, matches []engine.Repo) (names []string, _ error) {
	for _, repo := range matches {
		declared, err := s.declared(ctx, repo, "")
		if err != nil {
			return nil, err
		}
		if declared {
			names = append(names, repo.Instance.Host+"/"+repo.FullName())
		}
	}
	return names, nil
}
