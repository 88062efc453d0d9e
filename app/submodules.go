package app

import (
	"context"
	"fmt"
	"net/url"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// gitAuth returns the forge's git credentials for one repository.
func (s *sites) gitAuth(repo engine.Repo) git.Auth {
	return git.Auth{Allowed: s.allowedSource, Header: func(ctx context.Context) (string, error) {
		forge, err := s.forges.For(ctx, repo)
		if err != nil {
			return "", err
		}
		header, err := forge.GitHeader(ctx, repo)
		if err != nil {
			return "", err
		}
		return s.forges.tokenOf(repo).in(header), nil
	}, Refused: func() bool { return s.forges.tokenOf(repo).reread() }, Account: func(ctx context.Context) (who git.Person, err error) {
		forge, err := s.forges.For(ctx, repo)
		if account, ok := forge.(forges.Committers); ok && err == nil {
			who.Name, who.Email, err = account.Committer(ctx)
		}
		return who, err
	}}
}

// allowedSource maps an address from a pull request to the forge's own URL of a configured repository.
func (s *sites) allowedSource(ctx context.Context, address *url.URL) (git.Source, bool, error) {
	repo, ok := s.config.Readable(address)
	if !ok {
		return git.Source{}, false, nil
	}
	forge, err := s.forges.For(ctx, repo)
	if err != nil {
		return git.Source{}, false, fmt.Errorf("connecting to %s: %w", repo.FullName(), err)
	}
	known, err := s.ask(ctx, forge, repo)
	if err != nil {
		return git.Source{}, false, err
	}
	return git.Source{URL: known.CloneURL, Auth: s.gitAuth(known.Repo)}, true, nil
}
