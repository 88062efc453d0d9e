package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Stacks reads the pull requests that merge together with one that builds on them. It is optional: only GitHub has it.
type Stacks interface {
	// Below lists the pull requests under one in its stack, in any state, lowest first.
	Below(ctx context.Context, repo engine.Repo, number int) ([]engine.Change, error)
}
