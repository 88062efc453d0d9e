package publish

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// pull is the views of one pull request while they are published.
type pull struct {
	Writer

	client *repository.Client
	change engine.Change
	views  []pullview.View
	before []pullview.PullState
	// complete reports that every environment and project has a view.
	complete bool
}

// isWhole reports whether every environment and project has a view or a stored result. A combined note that lacked one
// could hide a destroy.
func (p *pull) isWhole() bool {
	lacks := func(at place) bool {
		return !slices.ContainsFunc(p.views, func(v pullview.View) bool { return v.IsAt(at.Env.Name, at.Project) })
	}
	offers := func(v pullview.View) bool { return v.Note.Progress == "" && p.change.State == engine.Open }
	if p.complete {
		return true
	}
	hasKnownPlaces := len(p.before) > 0 && !slices.ContainsFunc(pullview.UnfinishedPlaces(p.before), lacks)
	return hasKnownPlaces && !slices.ContainsFunc(p.views, offers)
}

func (p *pull) note() note.Pull {
	return note.Pull{Places: pullview.Places(p.views, p.before), Merged: p.change.State == engine.Merged, PageURL: p.PullURL(p.client.Repo, p.change.Number)}
}

// inNote returns the indexes of the views that may change the combined note.
func (p *pull) inNote() (own []int) {
	for i, v := range p.views {
		if !v.Finalized && !p.ByJob(v.At) && !isRepeated(p.views, i) {
			own = append(own, i)
		}
	}
	return own
}

// showCombinedNote writes the one note and the statuses.
func (p *pull) showCombinedNote(ctx context.Context) error {
	wanted, err := p.wantsNote(ctx)
	if err != nil || !wanted {
		return errors.Join(err, p.showStatuses(ctx))
	}
	histories, err := p.prepareNote(ctx)
	if err != nil {
		return err
	}
	// People wait for the note, so it goes first. It names the rejected statuses, so it may be written twice.
	rejected, noteErr := p.writeNote(ctx, nil)
	statusErr := errors.Join(p.afterNote(ctx, p.client, p.change, histories), p.showStatuses(ctx))
	if noteErr == nil {
		_, noteErr = p.writeNote(ctx, &rejected)
	}
	if noteErr == nil {
		noteErr = errors.Join(p.retireSeparate(ctx), p.mentionAll(ctx))
	}
	return errors.Join(statusErr, noteErr)
}

// wantsNote reports whether a view has more to say than its status, or an earlier note has to be corrected.
func (p *pull) wantsNote(ctx context.Context) (bool, error) {
	markers := []string{note.PullMarker}
	newPlan := false
	changes := false
	for _, v := range p.views {
		shows := !v.Finalized && !p.ByJob(v.At) && (v.Plan.ID != 0 || v.RunID != 0 || v.MustNote)
		if shows && !pullview.Untouched(v.Note) {
			return p.isWhole(), nil
		}
		last, _ := pullview.StateAt(p.before, v.At.Env.Name, v.At.Project)
		if shows && last.PlanID != v.Plan.ID {
			newPlan = true
		}
		if !v.Finalized && !v.IsSettled(p.before) {
			changes = true
		}
		markers = append(markers, v.Note.Marker)
	}
	if !changes || !p.isWhole() {
		return false, nil
	}
	for _, marker := range markers {
		if written, err := hosting.NoteWritten(ctx, p.Poster, p.client.Repo, p.change.Number, marker); err != nil || written {
			return written, err
		}
	}
	if !newPlan || p.client.Bare[note.PullMarker] {
		return false, nil
	}
	absent, err := hosting.NoteAbsent(ctx, p.Poster, p.client, p.change.Number, note.PullMarker) // a new database lacks older notes
	return !absent, err
}

// prepareNote stores what the note is about to show of each environment and project, and completes their views.
func (p *pull) prepareNote(ctx context.Context) (histories []shownView, _ error) {
	number := p.change.Number
	posted := sync.OnceValues(func() (forges.Note, error) {
		return p.client.Forge.FindNote(ctx, p.client.Repo, number, note.PullMarker)
	})
	absent := sync.OnceValues(func() (bool, error) { return hosting.NoteAbsent(ctx, p.Poster, p.client, number, note.PullMarker) })
	for _, i := range p.inNote() {
		v := &p.views[i]
		h, err := p.beforeNote(ctx, p.client, p.change, *v, func() (bool, error) { return p.wasNeverShown(ctx, *v, absent) })
		if err != nil {
			return nil, err
		}
		v.Note.ByReview = h.countsReview(*v)
		histories = append(histories, shownView{*v, h})
		if !v.KeepNote {
			continue
		}
		old, err := posted() // keep the shown plan until the merge is recorded
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
		v.Note.Shown = note.ParseShownIn(old.Body, v.At.Env.Name, v.At.Project)
	}
	return histories, nil
}

// wasNeverShown reports whether no note can have shown a plan for an environment that has no stored History.
func (p *pull) wasNeverShown(ctx context.Context, v pullview.View, absent func() (bool, error)) (bool, error) {
	separate, separateErr := hosting.NoteWritten(ctx, p.Poster, p.client.Repo, p.change.Number, v.Note.Marker)
	written, err := hosting.NoteWritten(ctx, p.Poster, p.client.Repo, p.change.Number, note.PullMarker)
	if err := errors.Join(separateErr, err); err != nil || separate {
		return false, err
	}
	if last, found := pullview.StateAt(p.before, v.At.Env.Name, v.At.Project); written && (!found || last.PlanID == 0) {
		return true, nil
	}
	return absent()
}

// writeNote is showNote for the combined note.
func (p *pull) writeNote(ctx context.Context, named *[]string) (rejected []string, err error) {
	for _, v := range p.views {
		own, err := p.rejectedStatuses(ctx, p.client, p.change, v.At)
		if err != nil {
			return nil, err
		}
		rejected = slices.Compact(slices.Sorted(slices.Values(append(rejected, own...))))
	}
	if named != nil && slices.Equal(*named, rejected) {
		return rejected, nil
	}
	shown := p.note()
	shown.Warnings = rejectionWarning(rejected)
	return rejected, hosting.PullNote(ctx, p.Poster, p.client, p.change.Number, shown)
}

// retireSeparate marks the separate note of each environment as outdated, now that there is a combined one. A note with
// a final result is still true, and stays.
func (p *pull) retireSeparate(ctx context.Context) (err error) {
	const why = "This pull request now has one note for all environments."
	for _, i := range p.inNote() {
		v := p.views[i]
		last, _ := pullview.StateAt(p.before, v.At.Env.Name, v.At.Project)
		switch {
		case v.KeepNote, v.IsSettled(p.before):
		case p.ByJob(pullview.PlaceOf(last)):
			err = errors.Join(err, p.retireOthers(ctx, p.client, p.change.Number, v.Note.Marker, movedToServer), hosting.RetireFound(ctx, p.client, p.change.Number, v.Note.Marker, movedToServer))
		default:
			err = errors.Join(err, hosting.RetireOwn(ctx, p.Poster, p.client, p.change.Number, v.Note.Marker, why))
		}
	}
	return err
}

// retireCombined marks the combined note as outdated, once each environment has its own again.
func (p *pull) retireCombined(ctx context.Context) error {
	if p.Job != nil || !p.complete || len(p.inNote()) == 0 || slices.ContainsFunc(p.views, func(v pullview.View) bool { return v.KeepNote }) {
		return nil
	}
	return hosting.RetireOwn(ctx, p.Poster, p.client, p.change.Number, note.PullMarker, "This pull request now has a note for each environment.")
}

// mentionAll mentions those who have to act.
func (p *pull) mentionAll(ctx context.Context) (err error) {
	for _, c := range approverMentions(p.client.Repo.Instance, p.views) {
		if !c.early {
			err = errors.Join(err, p.alert(ctx, p.client, p.change.Number, c.marker, c.text(p.PullURL(p.client.Repo, p.change.Number))))
		}
	}
	for _, i := range p.inNote() {
		err = errors.Join(err, p.MentionOnStop(ctx, p.client, p.change, p.views[i]))
	}
	return err
}

// showStatuses sets the statuses of the head: one for the plan and one for the apply, either combined or for each
// environment and project.
func (p *pull) showStatuses(ctx context.Context) (err error) {
	if !p.hasCombinedStatus() {
		for _, v := range p.views {
			if !v.Finalized {
				err = errors.Join(err, p.ShowStatuses(ctx, p.client, p.change, v))
			}
		}
		return err
	}
	posted, err := claimsFact(p.change.Head).Load(ctx, p.Facts, p.client.Repo)
	if err != nil {
		return err
	}
	own := map[string]Claim{}
	var names []string
	for _, stage := range []string{project.StagePlan, project.StageApply} {
		c, ok := p.combinedClaim(stage)
		if !ok {
			continue
		}
		// A status cannot be deleted, so those from before the setting was changed are still updated.
		for _, name := range append([]string{place{}.Context(stage)}, posted.namesOf(p.change.Number, stage)...) {
			if _, known := own[name]; !known {
				names = append(names, name)
				own[name] = p.claimNamed(name, stage, c)
			}
		}
	}
	return p.ClaimStatuses(ctx, p.client, p.change, names, own)
}

func (p *pull) hasCombinedStatus() bool {
	return len(p.views) > 0 && p.HasCombinedStatus(p.views[0].At)
}

// combinedClaim returns the combined status of a stage. It cannot succeed while an environment has no view.
func (p *pull) combinedClaim(stage string) (Claim, bool) {
	shown := p.note()
	s, ok := pullview.CombinedStatus(stage, p.views, p.before, shown)
	declined := slices.ContainsFunc(p.views, func(v pullview.View) bool { return v.Declined }) || !slices.ContainsFunc(p.views, func(v pullview.View) bool { return !v.Former })
	asks := isPlanned(s) && slices.ContainsFunc(p.views, func(v pullview.View) bool { return v.Row.Phase.NeedsPerson() })
	return Claim{State: s.State, Description: s.Description, URL: shown.PageURL, Declined: declined, Asks: asks}, ok && (p.complete || s.State != note.Success)
}

// claimNamed returns the status of the environment and project that uses a name, or the combined status if none does.
func (p *pull) claimNamed(name, stage string, combined Claim) Claim {
	if name == (place{}).Context(stage) {
		return combined
	}
	for _, v := range p.views {
		i := slices.IndexFunc(v.Statuses, func(s pullview.Status) bool { return s.Stage == stage && v.At.Context(stage) == name })
		switch last, found := pullview.StateAt(p.before, v.At.Env.Name, v.At.Project); {
		case i >= 0 && v.Finalized && found:
			return Claim{State: note.Success, Description: last.Status, URL: combined.URL}
		case i >= 0:
			return claimOf(v, v.Statuses[i])
		}
	}
	return combined
}
