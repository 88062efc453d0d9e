package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// PublishNote writes the note of a CI job, and marks those that other accounts wrote for the same environment and
// project as outdated.
func (w Writer) PublishNote(ctx context.Context, client *repository.Client, number int, in note.Input) error {
	if pullview.Untouched(in) {
		absent, absentErr := hosting.NoteAbsent(ctx, w.Poster, client, number, in.Marker)
		comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
		byOther := slices.ContainsFunc(comments, func(c forges.Comment) bool { return strings.HasPrefix(c.Body, in.Marker) })
		if errors.Join(absentErr, err) == nil && absent && !byOther {
			return nil
		}
	}
	return errors.Join(w.Poster.Note(ctx, client, number, in.Marker, in), w.retireOthers(ctx, client, number, in.Marker, "A job with another account has written a new note."))
}

// ReplaceNote edits the note that a CI job has written.
func ReplaceNote(ctx context.Context, client *repository.Client, number int, posted forges.Comment, body string) error {
	_, err := client.Forge.EditNote(ctx, client.Repo, number, posted.Ref.ID, body)
	return err
}

// retireOthers marks the notes of other accounts as outdated, because no comment can approve while an environment has
// two notes.
func (w Writer) retireOthers(ctx context.Context, client *repository.Client, number int, marker, why string) error {
	comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
	if err == nil {
		comments, err = recording.TrustedWith(ctx, client, comments, marker)
	}
	var left []string
	if err == nil && (w.Job == nil || len(comments) > 1) { // a job may have failed to write its own
		left, err = hosting.RetireOthers(ctx, client, number, comments, why)
	}
	if len(left) > 0 && w.Job != nil {
		return fmt.Errorf("comments cannot approve #%d until the note of another account is deleted: %s", number, strings.Join(left, " "))
	}
	if hosting.IsRejection(err) {
		return nil
	}
	return err
}

// ShowProgress replaces the note of a CI job with one line, and sets its statuses.
func (w Writer) ShowProgress(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View) error {
	return errors.Join(w.Poster.Note(ctx, client, change.Number, v.Note.Marker, v.Note), w.ShowStatuses(ctx, client, change, v))
}

// WarnOfJobNote says once that the forge does not let the server edit the note of a CI job.
func (w Writer) WarnOfJobNote(ctx context.Context, client *repository.Client, number int, cause error) error {
	return w.Poster.Once(ctx, client, number, fmt.Sprintf("%sjob-note:%d -->", repository.CommentMarker, number),
		"The CI job's note may not show the current approval: "+note.Inline(cause.Error())+". Give the job a `CHANT_FORGE_TOKEN` of the server's account.\n")
}

// Postponed says once on a pull request that a CI job could not start its apply. Unlike a Writer, it returns an error if the
// forge rejects the comment.
func Postponed(ctx context.Context, client *repository.Client, number int, marker, text string) error {
	_, err := client.Forge.FindNote(ctx, client.Repo, number, marker)
	if errors.Is(err, forges.ErrNotFound) {
		_, err = client.Forge.CreateNote(ctx, client.Repo, number, marker+"\n"+text+"\n")
	}
	return err
}
