package publish

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Show publishes the views; a failure in one does not stop the others. incomplete is the
// error that deriving them ended with: places without a view then stay as they are.
func (w Writer) Show(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, incomplete error) error {
	before, err := pullview.PullStates(ctx, w.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		return errors.Join(incomplete, err)
	}
	if incomplete == nil {
		views = pullview.WithFormer(views, before, change)
	}
	return errors.Join(incomplete, w.Publish(ctx, client, change, views, before, incomplete == nil))
}

// Publish writes some views and stores their states. Unless they are complete, they cannot make a combined status succeed.
func (w Writer) Publish(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, before []pullview.PullState, complete bool) error {
	var errs []error
	for _, head := range formerHeads(before, change) {
		errs = append(errs, w.releaseClaims(ctx, client, head, change.Number))
	}
	var published []pullview.View
	for i, v := range views {
		if v.Frozen {
			continue
		}
		v.Note.Unplanned = unplannedIn(views, v.At)
		// A place can have a second name for its statuses, but it has one note and one state.
		if slices.ContainsFunc(views[:i], func(first pullview.View) bool { return first.IsAt(v.At.Env.Name, v.At.Member) }) {
			errs = append(errs, w.ShowStatuses(ctx, client, change, v))
		} else if err := w.showView(ctx, client, change, v, before); err != nil {
			errs = append(errs, err)
		} else {
			published = append(published, v)
		}
	}
	if change.State == engine.Open {
		errs = append(errs, w.showCombined(ctx, client, change, views, complete))
	}
	return errors.Join(append(errs, w.saveStates(ctx, client.Repo, change, published, before))...)
}

const movedToCI = "This environment has moved to CI. Its next job writes a new note."

func (w Writer) showView(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, before []pullview.PullState) error {
	if w.ByJob(v.At) {
		return errors.Join(posting.RetireOwn(ctx, w.Poster, client, change.Number, v.Note.Marker, movedToCI), w.ShowStatuses(ctx, client, change, v))
	}
	if v.KeepNote {
		return w.ShowStatuses(ctx, client, change, v)
	}
	last, found := pullview.StateAt(before, v.At.Env.Name, v.At.Member)
	if w.ByJob(pullview.PlaceOf(last)) {
		if err := w.retireOthers(ctx, client, change.Number, v.Note.Marker, "This environment has moved to the server."); err != nil {
			return err
		}
	}
	// A view without a plan or run only corrects a note, and leaves a final one whose run has been deleted.
	if v.Plan.ID == 0 && v.RunID == 0 && !v.MustNote {
		written, err := posting.NoteWritten(ctx, w.Poster, client.Repo, change.Number, v.Note.Marker)
		if err != nil || !written || v.Done && (!found || last.Done && (last.PlanID == 0 || !v.Standing.State.Final())) {
			return errors.Join(err, w.ShowStatuses(ctx, client, change, v))
		}
	}
	if pullview.Untouched(v.Note) {
		written, err := posting.NoteWritten(ctx, w.Poster, client.Repo, change.Number, v.Note.Marker)
		absent := !written
		if err == nil && absent && last.PlanID != v.Plan.ID && !client.Bare[v.Note.Marker] { // the database may be newer than the note
			absent, err = posting.NoteAbsent(ctx, w.Poster, client, change.Number, v.Note.Marker)
		}
		if err != nil || absent {
			return errors.Join(err, w.ShowStatuses(ctx, client, change, v))
		}
	}
	h, err := w.beforeNote(ctx, client, change, v)
	if err != nil {
		return err
	}
	v.Note.ByReview = v.ReviewKey() != "" && h.Doubt(v) == "" && v.Note.Ask.SignFlags == "" // a review cannot be signed
	v.Note.Story.Final = v.Standing.State.Final()
	// People wait for the note, so it goes first. It names the rejected statuses, so it may be written twice.
	rejected, noteErr := w.showNote(ctx, client, change, v, nil)
	statusErr := errors.Join(w.afterNote(ctx, client, change, v, h), w.ShowStatuses(ctx, client, change, v))
	if noteErr == nil {
		_, noteErr = w.showNote(ctx, client, change, v, &rejected)
	}
	if noteErr == nil {
		noteErr = errors.Join(w.callApprover(ctx, client, change.Number, v.Note), w.CallPeople(ctx, client, change, v))
	}
	return errors.Join(statusErr, noteErr)
}

// showNote writes the note with a warning about the statuses that the forge rejects, unless it already names those.
func (w Writer) showNote(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, named *[]string) (rejected []string, err error) {
	for _, name := range []string{v.At.Context(project.StagePlan), v.At.Context(project.StageApply)} {
		if yes, err := w.Poster.Refused(ctx, client, change.Head, name); err != nil {
			return nil, err
		} else if yes {
			rejected = append(rejected, name)
		}
	}
	if named != nil && slices.Equal(*named, rejected) {
		return rejected, nil
	}
	if len(rejected) > 0 {
		v.Note.Warnings = append(slices.Clip(v.Note.Warnings), "The forge rejected the status "+strings.Join(rejected, " and ")+" on this commit; only this note is up to date.")
	}
	return rejected, w.Poster.Note(ctx, client, change.Number, v.Note.Marker, v.Note)
}
