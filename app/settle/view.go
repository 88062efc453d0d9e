package settle

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// view is the derived state of a pull request in one environment and project.
// The note, the statuses, the plan page and `chant explain` only render it.
type view struct {
	at       usecase.StatusPlace
	note     note.Input
	statuses []status // the first one describes the state
	policy   usecase.Policy
	plan     KeptPlan // zero without one
	runID    int64
	done     bool // nothing more will happen here
	former   bool // the pull request no longer concerns this place
	unlinked bool // its merge is recorded as a direct push
}

type status struct{ stage, state, description string }

// progressView is a state that one line describes.
func progressView(at usecase.StatusPlace, stage, state, description string) view {
	return view{at: at, statuses: []status{{stage, state, description}}, note: note.Input{
		Marker: project.NoteMarker(at.Env.Name, at.Member), Progress: description,
		Report: report.Report{Stage: report.Stage(stage), Env: at.Env.Name, Member: at.Member},
	}}
}

// withPlan shows a plan below the view's one line.
func (v view) withPlan(plan KeptPlan, in note.Input) view {
	in.Progress = v.note.Progress
	in.LogURL = cmp.Or(v.note.LogURL, in.LogURL)
	v.plan, v.note = plan, in
	return v
}

// show publishes the views; a failure in one does not stop the others. incomplete is the
// error that deriving them ended with: places without a view then stay as they are.
func (s *Settler) show(ctx context.Context, site *usecase.Site, change engine.Change, views []view, incomplete error) error {
	before, err := PullStates(ctx, s.Poster.Posts, site.Repo, change.Number)
	if err != nil {
		return errors.Join(incomplete, err)
	}
	if incomplete == nil {
		views = withFormer(views, before, change)
	}
	var failed []error
	var published []view
	for i, v := range views {
		// A place can have a second name for its statuses, but it has one note and one state.
		if slices.ContainsFunc(views[:i], func(first view) bool { return first.at.Env.Name == v.at.Env.Name && first.at.Member == v.at.Member }) {
			failed = append(failed, s.sayStatuses(ctx, site, change, v))
			continue
		}
		if err := s.showView(ctx, site, change, v, before); err != nil {
			failed = append(failed, err)
			continue
		}
		published = append(published, v)
	}
	return errors.Join(incomplete, errors.Join(failed...), s.saveStates(ctx, site.Repo, change, published, before))
}

func (s *Settler) sayStatuses(ctx context.Context, site *usecase.Site, change engine.Change, v view) error {
	var failed []error
	for _, st := range v.statuses {
		failed = append(failed, s.say(ctx, site, change.Head, st.stage, v.at, st.state, st.description, cmp.Or(v.note.RunURL, v.note.LogURL)))
	}
	return errors.Join(failed...)
}

func (s *Settler) showView(ctx context.Context, site *usecase.Site, change engine.Change, v view, before []PullState) error {
	statuses := func() error { return s.sayStatuses(ctx, site, change, v) }
	if v.at.Env.InCI() {
		return errors.Join(s.updateJobNote(ctx, site, change, v), statuses())
	}
	if last, _ := StateAt(before, v.at.Env.Name, v.at.Member); last.place().Env.InCI() {
		if err := retireJobNote(ctx, site, change.Number, v.note.Marker); err != nil {
			return err
		}
	}
	if wanted, err := s.wantsNote(ctx, site.Repo, change.Number, v, before); err != nil || !wanted {
		return errors.Join(err, statuses())
	}
	h, err := s.beforeNote(ctx, site, change.Number, v)
	if err != nil {
		return err
	}
	v.note.ByReview = v.showing() != "" && h.Digests[v.plan.Head] == v.plan.Report.Digest.Hex()
	noted, said := s.tell(ctx, site, change, v.at, v.note, func() error {
		return errors.Join(s.afterNote(ctx, site, change, v, h), statuses())
	})
	if noted == nil {
		noted = s.callFor(ctx, site, change.Number, v.note)
	}
	return errors.Join(said, noted)
}

// wantsNote reports whether to write the note. A view without a plan or run only corrects
// an existing note, and leaves a final one whose run has since been deleted.
func (s *Settler) wantsNote(ctx context.Context, repo engine.Repo, number int, v view, before []PullState) (bool, error) {
	if v.plan.ID != 0 || v.runID != 0 {
		return true, nil
	}
	if last, found := StateAt(before, v.at.Env.Name, v.at.Member); v.done && (!found || last.Done) {
		return false, nil
	}
	post, found, err := s.Poster.Posts.Post(ctx, repo, noteTarget(number, v.note.Marker))
	return found && (post.RemoteID != 0 || !strings.HasPrefix(post.Hash, refused)), err
}

// closedViews derives the state of a pull request that was closed without a merge. It sets
// no status, because another pull request may have the same head.
func (s *Settler) closedViews(ctx context.Context, site *usecase.Site, change engine.Change) ([]view, error) {
	states, err := PullStates(ctx, s.Poster.Posts, site.Repo, change.Number)
	if err != nil {
		return nil, err
	}
	plans, err := s.Facts.Planned(ctx, site.Repo, change.Number, change.Head, change.BaseBranch)
	if err != nil {
		return nil, err
	}
	views := make([]view, len(states))
	for i, state := range states {
		v := progressView(state.place(), project.StagePlan, "", "closed without a merge")
		if plan, found := planAt(plans, v.at); found {
			v = v.withPlan(plan, s.storedNote(site, change, plan))
		}
		v.statuses, v.done, v.former = nil, true, state.Former
		views[i] = v
	}
	return views, nil
}

func planAt(plans []KeptPlan, at usecase.StatusPlace) (KeptPlan, bool) {
	for _, p := range plans {
		if p.Env == at.Env.Name && p.Member == at.Member {
			return p, true
		}
	}
	return KeptPlan{}, false
}

// progressViews is the same one-line state in several places.
func progressViews(places []usecase.StatusPlace, stage, state, description string) []view {
	views := make([]view, len(places))
	for i, at := range places {
		views[i] = progressView(at, stage, state, description)
	}
	return views
}

// ledgerViews describes a ledger that an operator must look at; nil for any other error.
func ledgerViews(places []usecase.StatusPlace, cause error) []view {
	trouble := ledgerTrouble(cause)
	if trouble == "" {
		return nil
	}
	return progressViews(places, project.StageApply, note.Failure, trouble+ledgerHint)
}
