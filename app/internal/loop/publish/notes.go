package publish

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Show publishes the views; a failure in one does not stop the others. incomplete is the error that deriving them ended
// with: environments without a view then stay as they are.
func (w Writer) Show(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, incomplete error) error {
	before, err := pullview.StatesFact(change.Number).Load(ctx, w.Facts, client.Repo)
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
	p := &pull{Writer: w, client: client, change: change, before: before, complete: complete}
	form := pullview.FormOf(views, before)
	for _, v := range views {
		v.At.Env.Combined = form
		if change.State == engine.Open {
			v.Note.Unplanned = unplannedIn(views, v.At)
		}
		p.views = append(p.views, v.WithRow(before))
	}
	show := p.showSeparateNotes
	if form.Note && w.Job == nil {
		show = p.showOneNote
	}
	published, err := show(ctx)
	errs = append(errs, err)
	if change.State == engine.Open && !p.hasCombinedStatus() {
		errs = append(errs, w.showCombined(ctx, client, change, p.views, complete))
	}
	return errors.Join(append(errs, p.savePage(ctx, published), w.saveStates(ctx, client.Repo, change, published, before, form))...)
}

// isRepeated reports whether an earlier view is of the same environment and project. That can have statuses under two
// names, but has one note and one stored state.
func isRepeated(views []pullview.View, i int) bool {
	return slices.ContainsFunc(views[:i], func(first pullview.View) bool { return first.IsAt(views[i].At.Env.Name, views[i].At.Project) })
}

// showOneNote writes the combined note and the statuses, and returns the views whose states are to be stored.
func (p *pull) showOneNote(ctx context.Context) (published []pullview.View, err error) {
	for _, v := range p.views {
		if !v.Finalized && p.ByJob(v.At) {
			err = errors.Join(err, hosting.RetireOwn(ctx, p.Poster, p.client, p.change.Number, v.Note.Marker, movedToCI))
		}
	}
	if err := errors.Join(err, p.showCombinedNote(ctx)); err != nil {
		return nil, err
	}
	for i, v := range p.views {
		// If the note could not be written in full, do not store a result as final. It would never be shown.
		if !v.Finalized && !isRepeated(p.views, i) && (p.isWhole() || !v.Done) {
			published = append(published, v)
		}
	}
	return published, nil
}

// showSeparateNotes is showOneNote for a separate note in each environment and project.
func (p *pull) showSeparateNotes(ctx context.Context) (published []pullview.View, err error) {
	for i, v := range p.views {
		if v.Finalized {
			continue
		}
		if isRepeated(p.views, i) {
			err = errors.Join(err, p.ShowStatuses(ctx, p.client, p.change, v))
		} else if viewErr := p.showView(ctx, p.client, p.change, &p.views[i], p.before); viewErr != nil {
			err = errors.Join(err, viewErr)
		} else {
			published = append(published, v)
		}
	}
	if err != nil {
		return published, err
	}
	return published, p.retireCombined(ctx)
}

const (
	movedToCI     = "This environment has moved to CI. Its next job writes a new note."
	movedToServer = "This environment has moved to the server."
)

// showView writes the note and the statuses of one environment and project, and sets whether a review counts there.
func (w Writer) showView(ctx context.Context, client *repository.Client, change engine.Change, shown *pullview.View, before []pullview.PullState) error {
	v := *shown
	if w.ByJob(v.At) {
		return errors.Join(hosting.RetireOwn(ctx, w.Poster, client, change.Number, v.Note.Marker, movedToCI), w.ShowStatuses(ctx, client, change, v))
	}
	if v.KeepNote {
		return w.ShowStatuses(ctx, client, change, v)
	}
	last, _ := pullview.StateAt(before, v.At.Env.Name, v.At.Project)
	if w.ByJob(pullview.PlaceOf(last)) {
		if err := w.retireOthers(ctx, client, change.Number, v.Note.Marker, movedToServer); err != nil {
			return err
		}
	}
	// A view without a plan or a run never creates a note. It only corrects an existing one, unless that shows a final
	// result whose run has since been deleted.
	if v.Plan.ID == 0 && v.RunID == 0 && !v.MustNote {
		written, err := hosting.NoteWritten(ctx, w.Poster, client.Repo, change.Number, v.Note.Marker)
		if err != nil || !written || v.IsSettled(before) {
			return errors.Join(err, w.ShowStatuses(ctx, client, change, v))
		}
	}
	if pullview.Untouched(v.Note) {
		written, err := hosting.NoteWritten(ctx, w.Poster, client.Repo, change.Number, v.Note.Marker)
		absent := !written
		if err == nil && absent && last.PlanID != v.Plan.ID && !client.Bare[v.Note.Marker] { // a new database lacks older notes
			absent, err = hosting.NoteAbsent(ctx, w.Poster, client, change.Number, v.Note.Marker)
		}
		if err != nil || absent {
			return errors.Join(err, w.ShowStatuses(ctx, client, change, v))
		}
	}
	h, err := w.beforeNote(ctx, client, change, v, func() (bool, error) { return w.hadNoNote(ctx, client, change.Number, v) })
	if err != nil {
		return err
	}
	v.Note.ByReview = h.countsReview(v)
	shown.Note.ByReview = v.Note.ByReview
	v.Note.Story.Final = v.Standing.State.Final()
	// People wait for the note, so it goes first. It names the rejected statuses, so it may be written twice.
	rejected, noteErr := w.showNote(ctx, client, change, v, nil)
	statusErr := errors.Join(w.afterNote(ctx, client, change, []shownView{{v, h}}), w.ShowStatuses(ctx, client, change, v))
	if noteErr == nil {
		_, noteErr = w.showNote(ctx, client, change, v, &rejected)
	}
	if noteErr == nil {
		noteErr = errors.Join(w.mentionApprover(ctx, client, change.Number, v.Note), w.MentionOnStop(ctx, client, change, v))
	}
	return errors.Join(statusErr, noteErr)
}

// showNote writes the note with a warning about the statuses that the forge has rejected. named, if not nil, are those that
// it already warns of.
func (w Writer) showNote(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, named *[]string) (rejected []string, err error) {
	rejected, err = w.rejectedStatuses(ctx, client, change, v.At)
	if err != nil || named != nil && slices.Equal(*named, rejected) {
		return rejected, err
	}
	v.Note.Warnings = slices.Concat(v.Note.Warnings, rejectionWarning(rejected))
	return rejected, w.Poster.Note(ctx, client, change.Number, v.Note.Marker, v.Note)
}

func (w Writer) rejectedStatuses(ctx context.Context, client *repository.Client, change engine.Change, at place) (rejected []string, _ error) {
	for _, name := range []string{w.StatusName(at, project.StagePlan), w.StatusName(at, project.StageApply)} {
		if yes, err := w.Poster.Refused(ctx, client, change.Head, name); err != nil {
			return nil, err
		} else if yes {
			rejected = append(rejected, name)
		}
	}
	return rejected, nil
}

func rejectionWarning(rejected []string) []string {
	if len(rejected) == 0 {
		return nil
	}
	return []string{"The forge rejected the status " + strings.Join(rejected, " and ") + " on this commit; only this note is up to date."}
}

// hadNoNote reports whether no note of either form can have shown a plan for an environment and project.
func (w Writer) hadNoNote(ctx context.Context, client *repository.Client, number int, v pullview.View) (bool, error) {
	if combined, err := hosting.NoteWritten(ctx, w.Poster, client.Repo, number, note.PullMarker); err != nil || combined {
		return false, err
	}
	return hosting.NoteAbsent(ctx, w.Poster, client, number, v.Note.Marker)
}
