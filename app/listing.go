package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// admits reports whether a repository's webhook deliveries are stored. That includes a repository that has taken over a
// listed name, because only the forge can say whether the earlier one still exists.
func (s *sites) admits(repo engine.Repo) bool { return s.config.Allows(repo) || s.serves(repo) }

// keeper returns the repository that a name in the settings referred to before claimant took that name on the forge. It
// finds none once that repository is gone, or the operator has listed it under its new name.
func (s *sites) keeper(ctx context.Context, name, claimant engine.Repo) (_ store.Repo, found bool, _ error) {
	key, err := s.settings.Get(ctx, listing(name))
	if errors.Is(err, store.ErrNotFound) || err == nil && string(key) == claimant.Key() {
		return store.Repo{}, false, nil
	}
	if err != nil {
		return store.Repo{}, false, err
	}
	old, err := s.askByKey(ctx, string(key))
	if errors.Is(err, forges.ErrNotFound) || errors.Is(err, store.ErrNotFound) {
		return store.Repo{}, false, nil
	}
	if err != nil {
		return store.Repo{}, false, fmt.Errorf("checking the repository that was listed as %s: %w", name.FullName(), err)
	}
	listed, served := s.listedAs(old.Repo)
	moved := served && s.config.Names(old.Repo) && listing(listed) == listing(old.Repo) && listing(listed) != listing(name)
	return old, !moved, nil
}

func (s *sites) askByKey(ctx context.Context, key string) (store.Repo, error) {
	stored, err := s.repos.Get(ctx, key)
	if err != nil {
		return store.Repo{}, err
	}
	forge, err := s.forges.For(ctx, stored.Repo)
	if err != nil {
		return store.Repo{}, err
	}
	return s.askAndNote(ctx, forge, stored.Repo)
}

// lookUp reads a repository from its forge.
func (s *sites) lookUp(ctx context.Context, repo engine.Repo) (store.Repo, error) {
	forge, err := s.forges.For(ctx, repo)
	if err != nil {
		return store.Repo{}, fmt.Errorf("connecting to %s: %w", repo.FullName(), err)
	}
	return s.ask(ctx, forge, repo)
}

// nameTaken tells the operator how to decide between a renamed repository and the one that has its old name.
func nameTaken(name, renamed engine.Repo) string {
	return fmt.Sprintf("%[1]s was renamed to %[2]s, and another repository has taken its name. chant still serves %[2]s with the credentials of %[1]s, and ignores the other. "+
		"In the configuration, replace %[1]s with %[2]s under repositories and credentials. To serve the new %[1]s too, list both, each with its own credentials.",
		name.FullName(), renamed.FullName())
}

// bind notes which repository a name in the settings refers to. conflict is the message for the operator if another
// repository has taken the name, or "".
func (s *sites) bind(ctx context.Context, name engine.Repo, key, conflict string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if conflict != "" && conflict != s.conflicts[listing(name)] {
		s.log.ErrorContext(ctx, conflict)
	}
	s.served[listing(name)] = key
	s.conflicts[listing(name)] = conflict
}
