package app

import (
	"context"
	"net/url"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// gitAuth returns the forge's git credentials for one repository.
func (s *sites) gitAuth(repo engine.Repo) git.Auth {
	allowed := func(ctx context.Context, address *url.URL) (git.Source, bool, error) {
		return s.allowedSource(ctx, repo, address)
	}
	return git.Auth{Allowed: allowed, Header: func(ctx context.Context) (string, error) {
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

// allowedSource maps an address in reader's files to the forge's own URL of a repository that it may read.
// One that is served through a pattern may read only itself.
func (s *sites) allowedSource(ctx context.Context, reader engine.Repo, address *url.URL) (git.Source, bool, error) {
	listed, _ := s.listedAs(reader)
	if !s.config.Lists(listed) {
		return s.ownSource(ctx, reader, address)
	}
	repo, ok := s.config.Readable(address)
	if !ok {
		return git.Source{}, false, nil
	}
	known, err := s.lookUp(ctx, repo)
	if err != nil {
		return git.Source{}, false, err
	}
	return git.Source{URL: known.CloneURL, Auth: s.gitAuth(known.Repo)}, true, nil
}

// ownSource asks for the repository's name, because it may have changed since its clone was opened.
func (s *sites) ownSource(ctx context.Context, repo engine.Repo, address *url.URL) (git.Source, bool, error) {
	known, err := s.lookUp(ctx, repo)
	if err != nil || !s.config.IsAt(known.Repo, address) {
		return git.Source{}, false, err
	}
	return git.Source{URL: known.CloneURL, Auth: s.gitAuth(known.Repo)}, true, nil
}
