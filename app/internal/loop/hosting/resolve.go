package hosting

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/forges"
)

func onceTarget(marker string) string { return "once:" + marker }

// Posted reports whether Once was called with a marker.
func Posted(ctx context.Context, p *Poster, repo engine.Repo, marker string) (bool, error) {
	_, found, err := p.Posts.Post(ctx, repo, onceTarget(marker))
	return found, err
}

// ResolveAlert edits the comment with a marker to say why it has ended, and lets Once post that marker again.
// If posted is zero, it searches the poster's own comments.
func ResolveAlert(ctx context.Context, p *Poster, client *repository.Client, number int, marker string, posted forges.Note, why alerts.Ending) error {
	stored, err := Posted(ctx, p, client.Repo, marker)
	if err == nil && stored {
		err = p.Posts.SavePost(ctx, client.Repo, onceTarget(marker), Post{Hash: unanswered})
	}
	if err == nil && posted.ID == 0 {
		posted, err = client.Forge.FindNote(ctx, client.Repo, number, marker)
	}
	if err == nil {
		body := note.Resolved(posted.Body, alerts.Resolved(marker), string(why), note.Limit(client.Repo.Instance.Kind))
		_, err = client.Forge.EditNote(ctx, client.Repo, number, posted.ID, body)
	}
	if !IsRejection(err) {
		return err
	}
	if !errors.Is(err, forges.ErrNotFound) {
		Warn(ctx, p, fmt.Sprintf("resolving a comment on #%d", number), err)
	}
	return nil
}

// Warn reports the error of a write that nothing depends on. err may be nil.
func Warn(ctx context.Context, p *Poster, what string, err error) {
	if err != nil && p.Warn != nil && ctx.Err() == nil {
		p.Warn(ctx, what, err)
	}
}
