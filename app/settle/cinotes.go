package settle

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/commenting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

// updateJobNote brings the approval in a plan job's note up to date.
func (s *Settler) updateJobNote(ctx context.Context, site *usecase.Site, change engine.Change, v view) error {
	if err := s.retireOwnNote(ctx, site, change, v); err != nil || change.State != engine.Open || v.former {
		return err
	}
	err := commenting.Input{Stage: (*stage.Stage)(s.Stage), Site: site, Branch: change.BaseBranch, Env: v.at.Env.Name, Member: v.at.Member}.Refresh(ctx, change)
	if !refusedBy(err) {
		return err
	}
	return s.Poster.Once(ctx, site, change.Number, fmt.Sprintf(repository.CommentMarker+"job-note:%d -->", change.Number),
		"The CI job's note may not show the current approval: "+note.Inline(err.Error())+". Give the job a `CHANT_FORGE_TOKEN` of the server's account.\n")
}

// retireOwnNote retires the server's note after its environment moved to CI. A job that shares
// the server's account may already have replaced it.
func (s *Settler) retireOwnNote(ctx context.Context, site *usecase.Site, change engine.Change, v view) error {
	target := noteTarget(change.Number, v.note.Marker)
	post, _, err := s.Poster.Posts.Post(ctx, site.Repo, target)
	if err != nil || post.RemoteID == 0 {
		return err
	}
	own, err := site.Forge.FindNote(ctx, site.Repo, change.Number, v.note.Marker)
	if err == nil && hashOf(strings.TrimRight(own.Body, "\n")+"\n") == post.Hash {
		_, err = site.Forge.EditNote(ctx, site.Repo, change.Number, own.ID, retired(own.Body, "CI. Its next job writes a new note"))
	}
	if err != nil && !refusedBy(err) {
		return err
	}
	return s.Poster.Posts.SavePost(ctx, site.Repo, target, Post{Hash: refused})
}

// retireJobNote retires a job's note after its environment moved to the server, which
// reuses only a note of its own account.
func retireJobNote(ctx context.Context, site *usecase.Site, number int, marker string) error {
	self, err := site.Forge.Self(ctx)
	if err != nil {
		return err
	}
	comments, err := site.Forge.RecentComments(ctx, site.Repo, number)
	for _, c := range comments {
		if err == nil && c.Ref.Kind == engine.IssueComment && c.Author.ID != self.ID && strings.HasPrefix(c.Body, marker) {
			_, err = site.Forge.EditNote(ctx, site.Repo, number, c.Ref.ID, retired(c.Body, "the server"))
		}
	}
	if refusedBy(err) {
		return nil
	}
	return err
}

// retired replaces a note's marker, so that it is no longer the environment's note.
func retired(body, movedTo string) string {
	_, rest, _ := strings.Cut(body, "\n")
	return repository.CommentMarker + "retired -->\n**Outdated.** This environment has moved to " + movedTo + ". Approvals remain valid.\n\n" + rest
}
