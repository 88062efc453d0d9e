package publish

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
)

// pageLimit bounds the note on a pull request's page, in code points. What does not fit is still on the page of each
// plan.
const pageLimit = 1_000_000

// savePage stores the pull request's page, in either form of its notes.
func (p *pull) savePage(ctx context.Context, published []pullview.View) error {
	if p.Job != nil || len(published) == 0 {
		return nil
	}
	fact := pullview.PageFact(p.change.Number)
	page, err := fact.Load(ctx, p.Facts, p.client.Repo)
	if err != nil {
		return err
	}
	page.Events = page.Timeline(p.change, published, p.before, p.Now().UTC())
	page.State = p.change.State
	page.MergedBy = p.change.MergedBy.Login
	if p.isWhole() {
		shown := p.note()
		shown.PageURL = ""
		shown.Whole = true
		page.Note = note.RenderPull(shown, pageLimit)
		page.Heading = note.PullHeading(shown)
		page.Step = note.PullStep(shown)
	}
	return fact.SaveIfChanged(ctx, p.Facts, p.client.Repo, page)
}
