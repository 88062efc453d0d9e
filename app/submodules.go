package app

import (
	"context"
	"net/url"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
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
		if err == nil {
			who.Name, who.Email, err = forge.Committer(ctx)
		}
		return who, err
	}}
}

// allowedSource maps an address in reader's files to the forge's own URL of a repository that it may read.
// Each may read itself. One that the settings name may also read submoduleRepositories.
func (s *sites) allowedSource(ctx context.Context, reader engine.Repo, address *url.URL) (git.Source, bool, error) {
	listed, _ := s.listedAs(reader)
	named := s.config.Lists(listed)
	if shared, ok := s.config.Readable(address); ok && named {
		known, err := s.lookUp(ctx, shared)
		if err != nil {
			return git.Source{}, false, err
		}
		return git.Source{URL: known.CloneURL, Auth: s.gitAuth(known.Repo)}, true, nil
	}
	// The repository may have been renamed since it was listed, or since its clone was opened.
	own, err := s.lookUp(ctx, reader)
	if err != nil {
		return git.Source{}, false, err
	}
	hasListedName := named && s.config.IsAt(listed, address)
	if !hasListedName && !s.config.IsAt(own.Repo, address) {
		return git.Source{}, false, nil
	}
	return git.Source{URL: own.CloneURL, Auth: s.gitAuth(own.Repo)}, true, nil
}
