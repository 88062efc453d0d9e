package app

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// archivedRow names the settings row that says whether a repository is archived. The forge's answer is stored, because
// workers do not ask the forge.
func archivedRow(repo engine.Repo) string { return "archived " + repo.Key() }

func (s *sites) isArchived(ctx context.Context, repo engine.Repo) (bool, error) {
	value, err := s.settings.Get(ctx, archivedRow(repo))
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return string(value) == "true", err
}

// askAndNote reads a repository from its forge, as ask does, and stores whether it is archived.
func (s *sites) askAndNote(ctx context.Context, forge forges.Forge, repo engine.Repo) (store.Repo, error) {
	known, archived, err := s.describe(ctx, forge, repo)
	if err != nil {
		return known, err
	}
	if was, err := s.isArchived(ctx, known.Repo); err != nil || was == archived {
		return known, err
	}
	message := "the repository is no longer archived"
	if archived {
		message = "the repository is archived, so chant runs nothing for it"
	}
	s.forgetRefusal(known.Repo)
	s.log.InfoContext(ctx, message, "repository", known.FullName())
	return known, s.settings.Put(ctx, s.db.Write, archivedRow(known.Repo), []byte(strconv.FormatBool(archived)), s.now())
}

// forgetRefusal removes the overview's notice that a repository is archived, without waiting for the next sweep.
func (s *sites) forgetRefusal(repo engine.Repo) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, err := range s.asked {
		named, _ := s.config.Named(name) // an invalid name has no key
		if errors.Is(err, matching.ErrArchived) && s.served[listing(named)] == repo.Key() {
			s.asked[name] = nil
		}
	}
}

// refuseArchived returns matching.ErrArchived for an archived repository.
func (s *sites) refuseArchived(ctx context.Context, repo engine.Repo) error {
	archived, err := s.isArchived(ctx, repo)
	if archived {
		return fmt.Errorf("%s: %w", repo.FullName(), matching.ErrArchived)
	}
	return err
}

// active lists the stored repositories that are served and not archived.
func (s *sites) active(ctx context.Context) ([]store.Repo, error) {
	stored, err := s.repos.List(ctx)
	if err != nil {
		return nil, err
	}
	return s.withoutArchived(ctx, stored, s.serves)
}

// shown returns the stored repositories that pages list. An archived one stays if the settings name it, so that the
// overview can say that it is archived.
func (s *sites) shown(ctx context.Context, stored []store.Repo) ([]store.Repo, error) {
	return s.withoutArchived(ctx, stored, s.onlyMatches)
}

// withoutArchived returns the served repositories, except the archived ones for which leavesOut returns true.
func (s *sites) withoutArchived(ctx context.Context, stored []store.Repo, leavesOut func(engine.Repo) bool) (rest []store.Repo, _ error) {
	served, err := s.stillServed(ctx, stored)
	if err != nil {
		return nil, err
	}
	for _, repo := range served {
		archived := false
		if leavesOut(repo.Repo) {
			archived, err = s.isArchived(ctx, repo.Repo)
		}
		if err != nil {
			return nil, err
		}
		if !archived {
			rest = append(rest, repo)
		}
	}
	return rest, nil
}
