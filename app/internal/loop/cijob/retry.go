package cijob

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// AnnounceRetry implements applying.CommentReader. A job finds the failed apply in its notes.
func (StageComments) AnnounceRetry(ctx context.Context, st *stage.Stage, in applying.ApplyInput, t applying.Target) (withdraw func()) {
	r := silentJob(st, t.Policy.Env, in.Project, in.Progress)
	client := in.Client
	_, at, placeErr := r.JobPlace(ctx, client)
	failed, err := failedPulls(ctx, in, t)
	if err := errors.Join(placeErr, err); err != nil {
		r.Job.Logf("warning: the notes do not show this retry: %v", err)
		return func() {}
	}
	show := func(ctx context.Context, state, description string) {
		v := pullview.ProgressView(at, project.StageApply, state, description)
		if at.Env.InCI() { // leave the statuses, from which the server reads the job's progress
			v.Statuses = nil
		}
		var err error
		for _, change := range failed {
			err = errors.Join(err, r.write().ShowProgress(ctx, client, change, v))
		}
		if len(failed) > 0 {
			err = errors.Join(err, r.write().ShowStatuses(ctx, client, engine.Change{Head: t.Commit}, v))
		}
		if err != nil {
			r.Job.Logf("warning: %v", err)
		}
	}
	show(ctx, note.Pending, mergestatus.RetrySummary(t.Commit))
	return func() { show(context.WithoutCancel(ctx), note.Failure, retryFailed) }
}

const retryFailed = "the retry could not plan; see its log, and run the apply again"

// failedPulls returns the target's pull requests whose notes show a failed apply.
func failedPulls(ctx context.Context, in applying.ApplyInput, t applying.Target) (failed []engine.Change, _ error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	merges, err := applying.MergesOf(snap, t)
	for _, m := range merges {
		if m.PR == nil {
			continue
		}
		posted, err := in.Client.Forge.FindNote(ctx, in.Client.Repo, *m.PR, project.NoteMarker(in.Env, in.Project))
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
		if strings.Contains(posted.Body, hosting.NotRetried) || strings.Contains(posted.Body, retryFailed) {
			change, err := in.Client.Forge.Change(ctx, in.Client.Repo, *m.PR)
			if err != nil {
				return nil, err
			}
			failed = append(failed, change)
		}
	}
	return failed, err
}
