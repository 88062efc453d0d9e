package reconciling

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
)

// Job is a host without a database that serves one environment and project: a CI job or a poller.
type Job struct {
	Branch, Env, Member string
	// Gate and RequireReview are the job's flags.
	Gate          string
	RequireReview bool
	// Plan starts the plan that a comment asks for. It is nil if the host cannot.
	Plan func(engine.Change)
	// Polled is set for a stage that a poller runs. Requested is the head that a comment asked it to plan.
	Polled    bool
	Requested string
	// Unfroze is set once the job has run an unfreeze, which can make an apply due from any pull request.
	Unfroze bool
	// Progress receives log lines. It may be nil.
	Progress func(line string)

	// silent is set inside a stage, which records approvals and revocations and writes nothing on the forge.
	silent bool
	target *applying.Target // of the running apply
}

// ForJob returns the reconciler of a job.
func ForJob(st *stage.Stage, job Job) *Reconciler {
	warn := func(_ context.Context, what string, err error) { job.logf("warning: %s: %v", what, err) }
	return &Reconciler{Stage: st, Job: &job, Poster: &posting.Poster{Posts: posting.NoPosts{}, Warn: warn}, Cache: &Cache{}}
}

// owns reports whether the host acts on a place. A server, whose Job is nil, acts on all.
func (j *Job) owns(env, member string) bool { return j == nil || j.Env == env && j.Member == member }

func (j *Job) logf(format string, args ...any) {
	if j.Progress != nil {
		j.Progress(fmt.Sprintf(format, args...))
	}
}

// adjust applies the job's flags, and puts its place first. A pull request may be adding the project.
func (j *Job) adjust(places []place) ([]place, error) {
	i := slices.IndexFunc(places, func(at place) bool { return at.Env.Name == j.Env })
	if i < 0 {
		return nil, failure.Refusef("env %q is not declared for branch %s", j.Env, j.Branch)
	}
	own := places[i]
	own.Member, own.Env.Gate, own.Env.RequireReview = j.Member, cmp.Or(j.Gate, own.Env.Gate), own.Env.RequireReview || j.RequireReview
	return append([]place{own}, slices.DeleteFunc(places, func(at place) bool { return j.owns(at.Env.Name, at.Member) })...), nil
}

func (r *Reconciler) jobPlace(ctx context.Context, client *repository.Client) (repository.Bound, place, error) {
	b, places, err := r.placesOf(ctx, client, r.Job.Branch)
	if len(places) == 0 {
		return b, place{}, cmp.Or(err, repository.ErrGone)
	}
	return b, places[0], nil
}

// JobPull runs the new commands on a pull request, and updates the note of an open one. Once a
// merged one is green, JobGreen reads its commands, except those about an environment.
func (r *Reconciler) JobPull(ctx context.Context, client *repository.Client, change engine.Change) error {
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
		revocable, err := r.revocablePulls(ctx, client)
		if err != nil {
			return err
		}
		return r.readFinished(ctx, client, change, slices.Contains(revocable, change.Number))
	}
	if err := r.readPull(ctx, client, change, nil); err != nil || change.State != engine.Open {
		return err
	}
	b, at, err := r.jobPlace(ctx, client)
	if err != nil {
		return err
	}
	return r.restate(ctx, client, change, b, at)
}

// JobGreen returns what is known about the apply of the newest green commit. With read, it first runs
// the new commands about that commit.
func (r *Reconciler) JobGreen(ctx context.Context, client *repository.Client, read bool) (mark record.Mark, apply reconcile.Apply, err error) {
	t, err := r.jobTarget(ctx, client)
	if err != nil || t.Commit == "" {
		return mark, apply, err
	}
	unapplied := !t.Done && t.Refusal == ""
	if unapplied && read && client.Forge != nil {
		if err := r.readGreen(ctx, client, t); err != nil {
			return mark, apply, err
		}
	}
	repair, err := r.dueRepair(ctx, client)
	if err != nil || repair == nil && !unapplied {
		return mark, apply, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return mark, apply, err
	}
	if mark, apply, err = applying.OnLedger(snap, t, r.Now()); repair != nil {
		mark.News, apply.Repair = mark.News+repair.Seen, true
	}
	return mark, apply, err
}

// jobTarget returns the newest green commit, or the zero Target if none could apply.
func (r *Reconciler) jobTarget(ctx context.Context, client *repository.Client) (applying.Target, error) {
	return r.greenTarget(ctx, client, place{Env: project.Env{Name: r.Job.Env, Branch: r.Job.Branch}, Member: r.Job.Member})
}

// StageComments lets the record and apply stages of a job read comments before they decide.
type StageComments struct{}

// ReadPull implements recording.CommentReader.
func (StageComments) ReadPull(ctx context.Context, st *stage.Stage, in recording.RecordInput, env project.Env, member string, change engine.Change) error {
	return silentJob(st, env, member, in.Progress).readPull(ctx, in.Site, change, nil)
}

// ReadGreen implements applying.CommentReader.
func (StageComments) ReadGreen(ctx context.Context, st *stage.Stage, in applying.ApplyInput, t applying.Target) error {
	r := silentJob(st, t.Policy.Env, in.Member, in.Progress)
	if err := r.readRevocable(ctx, in.Site); err != nil {
		return err
	}
	return r.readGreen(ctx, in.Site, t)
}

func silentJob(st *stage.Stage, env project.Env, member string, progress func(string)) *Reconciler {
	return ForJob(st, Job{Branch: env.Branch, Env: env.Name, Member: member, Gate: env.Gate, RequireReview: env.RequireReview, Progress: progress, silent: true})
}
