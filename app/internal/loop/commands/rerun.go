package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Rerun handles Re-run and "Plan again" on the check run of a commit, like the button on a plan's page.
func Rerun(ctx context.Context, r Handler, client *repository.Client, sha string, asked engine.Rerun, delivery string) error {
	self, err := client.Forge.Self(ctx)
	if err != nil || asked.By.Bot || !strings.EqualFold(self.Login, asked.App+"[bot]") {
		return err
	}
	numbers := []int{asked.Number}
	if asked.Number == 0 {
		numbers, err = openWithHead(ctx, client, sha)
	}
	for i := 0; i < len(numbers) && err == nil; i++ {
		err = r.rerunPull(ctx, client, sha, Press{Login: asked.By.Login, Account: asked.By.ID, Number: numbers[i]}, delivery)
	}
	if errors.Is(err, forges.ErrNotFound) {
		return nil
	}
	return err
}

func openWithHead(ctx context.Context, client *repository.Client, sha string) (numbers []int, _ error) {
	changes, err := client.Forge.OpenChanges(ctx, client.Repo)
	for _, change := range changes {
		if change.Head == sha {
			numbers = append(numbers, change.Number)
		}
	}
	return numbers, err
}

func (h Handler) rerunPull(ctx context.Context, client *repository.Client, sha string, p Press, delivery string) (err error) {
	q := h.requestOf(client, p)
	q.delivery = delivery
	q.change, err = client.Forge.Change(ctx, client.Repo, p.Number)
	if err != nil {
		return err
	}
	if !q.change.Fork { // never for a fork, whose head must be named in a comment
		q.cmd.Head = sha
	}
	a, err := q.press(ctx, p)
	switch {
	case err != nil:
		return err
	case a.rule == string(note.NoPermission):
		a.refused = &note.Refused{}
	case a.refused != nil: // reply in a comment: GitHub's button shows no result
		marker := fmt.Sprintf("%srerun:%d:%s:%s -->", repository.CommentMarker, p.Number, sha, a.refused.Kind)
		err = h.Poster.Once(ctx, client, p.Number, marker, note.Mention(p.Login)+" asked to plan again from the check run.\n\n"+note.Refusal(*a.refused))
	}
	return errors.Join(err, q.audit(ctx, "button rerun", a))
}
