package settle

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// pipelineChanged settles the open pull requests that may have a new head pipeline.
func (r *Receiver) pipelineChanged(ctx context.Context, forge forges.Forge, repo engine.Repo, commit string, number int) error {
	if number > 0 {
		return r.Subjects.Raise(ctx, repo, PullOf(number))
	}
	changes, err := forge.ChangesOfCommit(ctx, repo, commit)
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	for _, change := range changes {
		if err == nil && change.State == engine.Open && change.Head == commit {
			err = r.Subjects.Raise(ctx, repo, PullOf(change.Number))
		}
	}
	return err
}
