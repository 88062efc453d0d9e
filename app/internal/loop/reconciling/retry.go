package reconciling

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func retryTarget(env, member string) string { return "retry:" + env + ":" + member }

// ShowRetry shows whether the server is retrying a failed run. The new run is stored only once it has planned.
func (r *Reconciler) ShowRetry(ctx context.Context, repo engine.Repo, run Run, running bool) error {
	if run.Apply == nil || !run.failed() {
		return nil
	}
	if !running {
		run.ID = 0
	}
	err := posting.Save(ctx, r.Poster.Posts, repo, retryTarget(run.Apply.Report.Env, run.Apply.Member), run.ID)
	r.ApplyStarted(ctx, repo, run.Apply)
	return err
}

func (r *Reconciler) retrying(ctx context.Context, repo engine.Repo, run Run) (bool, error) {
	if !run.failed() {
		return false, nil
	}
	env, member := run.Apply.Report.Env, run.Apply.Member
	if id, err := posting.Load[int64](ctx, r.Poster.Posts, repo, retryTarget(env, member)); err != nil || id != run.ID {
		return false, err
	}
	newest, _, err := r.Store.NewestRun(ctx, repo, env, member)
	return newest.ID == run.ID, err
}

// AnnounceRetry implements applying.RetryAnnouncer. A job finds the failed apply in its notes.
func (StageComments) AnnounceRetry(ctx context.Context, st *stage.Stage, in applying.ApplyInput, t applying.Target) (withdraw func()) {
	r, client := silentJob(st, t.Policy.Env, in.Member, in.Progress), in.Site
	_, at, placeErr := r.jobPlace(ctx, client)
	failed, err := failedPulls(ctx, in, t)
	if err := errors.Join(placeErr, err); err != nil {
		r.Job.logf("warning: the notes do not show this retry: %v", err)
		return func() {}
	}
	show := func(ctx context.Context, state, description string) {
		v := progressView(at, project.StageApply, state, description)
		if at.Env.InCI() { // the server follows the job in the statuses
			v.statuses = nil
		}
		var err error
		for _, change := range failed {
			err = errors.Join(err, r.Poster.Note(ctx, client, change.Number, v.note.Marker, v.note), r.showStatuses(ctx, client, change, v))
		}
		if len(failed) > 0 {
			err = errors.Join(err, r.showStatuses(ctx, client, engine.Change{Head: t.Commit}, v))
		}
		if err != nil {
			r.Job.logf("warning: %v", err)
		}
	}
	show(ctx, note.Pending, standing.RetrySummary(t.Commit))
	return func() { show(context.WithoutCancel(ctx), note.Failure, retryFailed) }
}

const retryFailed = "the retry could not plan; see its log, and run the apply again"

// failedPulls returns the target's pull requests whose notes show a failed apply.
func failedPulls(ctx context.Context, in applying.ApplyInput, t applying.Target) (failed []engine.Change, _ error) {
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	merges, err := applying.MergesOf(snap, t)
	for _, m := range merges {
		if m.PR == nil {
			continue
		}
		posted, err := in.Site.Forge.FindNote(ctx, in.Site.Repo, *m.PR, project.NoteMarker(in.Env, in.Member))
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
		if strings.Contains(posted.Body, notRetried) || strings.Contains(posted.Body, retryFailed) {
			change, err := in.Site.Forge.Change(ctx, in.Site.Repo, *m.PR)
			if err != nil {
				return nil, err
			}
			failed = append(failed, change)
		}
	}
	return failed, err
}
