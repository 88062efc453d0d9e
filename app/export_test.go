package app

import (
	"context"

	"github.com/chant-bot/chant/app/internal/reconciling"
)

// Press presses a button in the server's only repository.
func (s *Server) Press(ctx context.Context, p reconciling.Press) (string, error) {
	repos, err := s.jobs.Repos.List(ctx)
	if err != nil {
		return "", err
	}
	site, err := s.jobs.Sites.Open(ctx, repos[0].Key())
	if err != nil {
		return "", err
	}
	return s.jobs.Reconciler.Press(ctx, site, p)
}
