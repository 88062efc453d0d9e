package cijob

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
)

// For returns the runner of a job.
func For(st *stage.Stage, job hosting.Job) Runner {
	warn := func(_ context.Context, what string, err error) { job.Logf("warning: %s: %v", what, err) }
	return Runner{Host: &hosting.Host{
		Stage: st, Job: &job, Store: hosting.NoStore{}, Queue: hosting.NoQueue{},
		Facts: hosting.NoFacts{}, Poster: &hosting.Poster{Posts: hosting.NoPosts{}, Warn: warn},
	}}
}

// JobPull runs the new commands on a pull request, and updates the note of an open one. Once a merged one is green, it runs
// only revocations and the commands about an environment, and JobGreen runs the rest.
func (r Runner) JobPull(ctx context.Context, client *repository.Client, change engine.Change) error {
	if change.BaseBranch != r.Job.Branch {
		return nil
	}
	over := change.State == engine.Closed
	if change.State == engine.Merged {
		t, err := r.jobTarget(ctx, client)
		if err != nil {
			return err
		}
		over = t.Commit != "" && t.Refusal == "" && applying.Includes(t, change.MergeCommit)
	}
	if over {
		revocable, err := r.handler().RevocablePulls(ctx, client)
		if err != nil {
			return err
		}
		return r.handler().ReadFinished(ctx, client, change, slices.Contains(revocable, change.Number))
	}
	if err := r.handler().ReadPull(ctx, client, change, nil); err != nil || change.State != engine.Open {
		return err
	}
	b, at, err := r.JobPlace(ctx, client)
	if err != nil {
		return err
	}
	return r.restate(ctx, client, change, b, at)
}

// JobGreen returns what the ledger says about the apply of the newest green commit, and whether one is due. If read is set,
// it first runs the new commands about that commit.
func (r Runner) JobGreen(ctx context.Context, client *repository.Client, read bool) (mark record.Mark, apply reconcile.Apply, err error) {
	t, err := r.jobTarget(ctx, client)
	if err != nil || t.Commit == "" {
		return mark, apply, err
	}
	unapplied := !t.Done && t.Refusal == ""
	if unapplied && read && client.Forge != nil {
		if err := r.handler().ReadGreen(ctx, client, t); err != nil {
			return mark, apply, err
		}
	}
	repair, err := r.handler().DueRepair(ctx, client)
	if err != nil || repair == nil && !unapplied {
		return mark, apply, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return mark, apply, err
	}
	mark, apply, err = applying.OnLedger(snap, t, r.Now())
	if repair != nil {
		mark.News += repair.Seen
		apply.Repair = true
	}
	return mark, apply, err
}

// jobTarget returns the newest green commit, or the zero Target if none could apply.
func (r Runner) jobTarget(ctx context.Context, client *repository.Client) (applying.Target, error) {
	return r.GreenTarget(ctx, client, place{Env: project.Env{Name: r.Job.Env, Branch: r.Job.Branch}, Project: r.Job.Project})
}

// StageComments lets the record and apply stages of a job read comments before they decide.
type StageComments struct{}

// ReadPull implements recording.CommentReader.
func (StageComments) ReadPull(ctx context.Context, st *stage.Stage, in recording.RecordInput, env project.Env, projectName string, change engine.Change) error {
	return silentJob(st, env, projectName, in.Progress).handler().ReadPull(ctx, in.Client, change, nil)
}

// ReadGreen implements applying.CommentReader.
func (StageComments) ReadGreen(ctx context.Context, st *stage.Stage, in applying.ApplyInput, t applying.Target) error {
	r := silentJob(st, t.Policy.Env, in.Project, in.Progress)
	if err := r.handler().ReadRevocable(ctx, in.Client); err != nil {
		return err
	}
	return r.handler().ReadGreen(ctx, in.Client, t)
}

func silentJob(st *stage.Stage, env project.Env, projectName string, progress func(string)) Runner {
	return For(st, hosting.Job{Branch: env.Branch, Env: env.Name, Project: projectName, Gate: env.Gate, RequireReview: env.RequireReview, Progress: progress, Silent: true})
}

// JobMayPlan reports whether a poller may plan a head. If not, it sets the status that says why.
func (r Runner) JobMayPlan(ctx context.Context, client *repository.Client, change engine.Change, tip string) (bool, error) {
	b, at, err := r.JobPlace(ctx, client)
	if err != nil {
		return false, err
	}
	why, err := r.read().PlanHeld(ctx, client, change, b)
	if err != nil || why == "" {
		return err == nil, err
	}
	held, err := r.read().HeldStatus(ctx, client, change, tip, why)
	r.Job.Logf("#%d %s", change.Number, held.Description)
	return false, errors.Join(err, r.write().SetStatus(ctx, client, change.Head, at, held, ""), r.write().CombineAfter(ctx, client, change, at))
}
