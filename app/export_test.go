//go:build e2e || soak

package app

import (
	"cmp"
	"context"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/forges"
)

// Press presses a button in the server's only repository.
func (s *Server) Press(ctx context.Context, p commands.Press) (string, error) {
	client, err := s.onlyClient(ctx)
	if err != nil {
		return "", err
	}
	return s.current.Load().jobs.Reconciler.Commands().Press(ctx, client, p)
}

// Offers says which buttons would work there.
func (s *Server) Offers(ctx context.Context, about commands.Press) (commands.Offers, error) {
	client, err := s.onlyClient(ctx)
	if err != nil {
		return commands.Offers{}, err
	}
	return s.current.Load().jobs.Reconciler.Commands().Offers(ctx, client, about)
}

func (s *Server) onlyClient(ctx context.Context) (*repository.Client, error) {
	repos, err := s.current.Load().jobs.Repos.List(ctx)
	if err != nil {
		return nil, err
	}
	return s.current.Load().jobs.Sites.Open(ctx, repos[0].Key())
}

// StoredRun returns a run by the number of its page.
func (s *Server) StoredRun(ctx context.Context, id int64) (hosting.Run, error) {
	return s.current.Load().jobs.Facts.Run(ctx, id)
}

// Swap gives a running server other settings.
func (s *Server) Swap(ctx context.Context, c *config.Config) error {
	next, err := s.check(ctx, c, s.counted)
	if err != nil {
		return err
	}
	if err := next.wire(ctx); err != nil {
		return err
	}
	return s.use(ctx, next)
}

// SetReadLag must be called before Serve.
func (s *Server) SetReadLag(d time.Duration) { s.current.Load().jobs.Unread.ReadLag = d }

// Onboard presses the overview's button, if it lists the repository.
func (s *Server) Onboard(ctx context.Context, name, login string) (onboarding.Result, error) {
	where, _ := s.current.Load().jobs.Sites.(*sites)
	o := &onboarder{sites: where, jobs: s.current.Load().jobs}
	repos, err := o.Undeclared(ctx)
	for _, repo := range repos {
		if repo.FullName() == name {
			return o.Start(ctx, repo, login, onboarding.Request{Pull: true})
		}
	}
	return onboarding.Result{}, cmp.Or(err, forges.ErrNotFound)
}
