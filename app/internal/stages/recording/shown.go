package recording

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// PlansShown returns the plans that a pull request's note has shown, and then the one it is about to.
func PlansShown(ctx context.Context, s *repository.Client, number int, plan planning.PullPlan) ([]note.ShownPlan, error) {
	comments, err := s.Forge.RecentComments(ctx, s.Repo, number)
	if err != nil {
		return nil, err
	}
	posted, err := NoteAmong(ctx, s, comments, plan.Policy.Env.Name, plan.Project)
	shown := note.ParseShown(posted.Body)
	if err != nil || plan.Set == nil || plan.Report.Digest.IsZero() {
		return shown, err
	}
	if plan.Policy.Env.MergeApproves { // a merge approves the shown plan, so add none after it
		if change, err := s.Forge.Change(ctx, s.Repo, number); err != nil || change.State != engine.Open {
			return shown, err
		}
	}
	origin := planning.OriginOf(plan.Set.Shown())
	next := note.ShownPlan{Digest: plan.Report.Digest, Sources: plan.Report.Sources, Head: origin.Head, Base: origin.Base}
	for _, c := range comments {
		// Match more widely than the command parser, which needs the bot's account name.
		text := strings.ToLower(c.Body)
		mayApprove := strings.Contains(text, string(command.Approve)) || strings.Contains(text, string(command.Waive))
		if mayApprove && !strings.HasPrefix(c.Body, repository.CommentMarker) {
			next.After = max(next.After, c.CreatedAt.Unix())
		}
	}
	// Drop the plans that were replaced before anyone commented to approve them.
	return append(slices.DeleteFunc(shown, func(p note.ShownPlan) bool { return p.After == next.After }), next), nil
}

// ShownAmong returns the plans that chant's note has shown. After a switch between separate and combined notes there
// may be one of each, and the newer one counts.
func ShownAmong(ctx context.Context, s *repository.Client, comments []forges.Comment, env, projectName string) ([]note.ShownPlan, error) {
	own, ownErr := NoteAmong(ctx, s, comments, env, projectName)
	combined, err := OnlyWith(ctx, s, comments, note.PullMarker)
	if err := errors.Join(ownErr, err); err != nil {
		return nil, err
	}
	shown := note.ParseShown(own.Body)
	other := note.ParseShownIn(combined.Body, env, projectName)
	preferCombined := len(shown) == 0 || combined.Ref.ID > own.Ref.ID
	if len(other) > 0 && preferCombined {
		return other, nil
	}
	return shown, nil
}

// NoteAmong returns chant's separate note for an environment, or the zero Comment unless there is exactly one.
func NoteAmong(ctx context.Context, s *repository.Client, comments []forges.Comment, env, projectName string) (forges.Comment, error) {
	return OnlyWith(ctx, s, comments, project.NoteMarker(env, projectName))
}

// OnlyWith returns the comment with a marker, or the zero Comment unless exactly one trusted comment has it.
func OnlyWith(ctx context.Context, s *repository.Client, comments []forges.Comment, marker string) (forges.Comment, error) {
	notes, err := TrustedWith(ctx, s, comments, marker)
	if len(notes) != 1 {
		return forges.Comment{}, err
	}
	return notes[0], nil
}

// TrustedWith returns the comments that start with marker, from bots and people with write permission.
func TrustedWith(ctx context.Context, s *repository.Client, comments []forges.Comment, marker string) ([]forges.Comment, error) {
	var found []forges.Comment
	for _, c := range comments {
		if !strings.HasPrefix(c.Body, marker) {
			continue
		}
		var err error
		trusted := c.Author.Bot
		if !trusted {
			trusted, err = repository.CanWrite(ctx, s, c.Author.Login)
		}
		if err != nil {
			return nil, err
		}
		if trusted {
			found = append(found, c)
		}
	}
	return found, nil
}
