package app

import (
	"context"

	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
)

var _ stage.StoredCredentials = credentials{}

// StoredForApply implements stage.StoredCredentials.
func (c credentials) StoredForApply(ctx context.Context, repo engine.Repo, env string) []string {
	listed, _ := c.listedAs(repo)
	if len(c.config.CredentialsOf(listed, env).Apply.Command) > 0 {
		return nil
	}
	pairs, _ := c.For(ctx, repo, env, stage.ForApply) // the apply reports a failure
	return pairs
}
