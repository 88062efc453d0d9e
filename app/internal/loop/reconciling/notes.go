package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/forges"
)

// RestoreNotes reconciles a pull request whose note was deleted. listed are its comments.
func RestoreNotes(ctx context.Context, r *Reconciler, client *repository.Client, number int, listed []forges.Comment) error {
	states, err := pullview.StatesFact(number).Load(ctx, r.Facts, client.Repo)
	for _, state := range states {
		if err != nil || state.Done {
			continue
		}
		var deleted bool
		deleted, err = hosting.ForgetDeleted(ctx, r.Poster, client, number, r.NoteMarker(pullview.PlaceOf(state)), listed)
		if deleted {
			err = errors.Join(err, r.Queue.Raise(ctx, client.Repo, hosting.PullOf(number)))
		}
	}
	return err
}
