package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Stacks is a forge on which a pull request can merge together with those that it builds on.
type Stacks interface {
	// Below lists the pull requests under one in its stack, in any state, lowest first.
	Below(ctx context.Context, repo engine.Repo, number int) ([]engine.Change, error)
}
