package matching

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/selectors"
	"github.com/chant-bot/chant/forges"
)

// LookUpUnserved asks the forges whether they show the repositories that the settings name without serving them
// by that name, such as those of modules. A name is left out if its forge does not answer.
func LookUpUnserved(ctx context.Context, c *config.Config, forgeOf func(context.Context, engine.Repo) (forges.Forge, error)) map[string]bool {
	exists := map[string]bool{}
	for _, item := range selectors.Items(selectors.Entries(c), selectors.Repositories) {
		repo, err := c.Named(item.Text)
		if _, asked := exists[item.Text]; asked || err != nil || selectors.IsPattern(item.Text) || c.Names(repo) {
			continue
		}
		forge, err := forgeOf(ctx, repo)
		if err == nil {
			_, _, err = forge.Repository(ctx, repo)
		}
		if err == nil || errors.Is(err, forges.ErrNotFound) {
			exists[item.Text] = err == nil
		}
	}
	return exists
}
