package cijob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// startTimeout is how long a run that was requested may take to appear.
const startTimeout = 10 * time.Minute

func approvalsIn(lines []gate.Record) int {
	return len(slices.DeleteFunc(slices.Clone(lines), func(l gate.Record) bool { return !l.IsResolution() }))
}

// dispatcher starts and follows the apply jobs of one environment and project. Only the
// reconciliation of its branch uses it, so nothing else writes the stored run.
type dispatcher struct {
	Runner

	client *repository.Client
	at     place
	job    forges.ApplyJob
	run    gather.Dispatched
}

// DispatchApplies advances the applies of a branch that run in CI.
func (r Runner) DispatchApplies(ctx context.Context, client *repository.Client, tip string, places []place) error {
	var failed []error
	for _, at := range places {
		a := &dispatcher{Runner: r, client: client, at: at}
		a.job = forges.ApplyJob{Name: gather.PipelineName(at), Branch: at.Env.Branch, Shared: len(places) > 1}
		failed = append(failed, a.advance(ctx, tip))
	}
	return errors.Join(failed...)
}

func (a *dispatcher) advance(ctx context.Context, tip string) (err error) {
	a.run, err = gather.DispatchFact(a.at).Load(ctx, a.Facts, a.client.Repo)
	if err != nil {
		return err
	}
	a.job.File, _, err = gather.WorkflowFile(ctx, a.client, tip, a.job.Name)
	if err != nil {
		return err
	}
	if a.run.Number > 0 && !a.run.Ended {
		if err := a.follow(ctx); err != nil || !a.run.Ended {
			return err
		}
	}
	if held, _, err := a.read().UnreadHold(ctx, a.client, a.job.Branch, a.at.Env.Name, a.at.Project); err != nil || len(held) > 0 {
		return err
	}
	started := a.run.Number
	if err := a.startIfDue(ctx); err != nil || a.run.Number > started {
		return err
	}
	return a.startRepair(ctx)
}

// startRepair starts a CI job for a repair that is due, once for each change of the repair. The job is not followed, because
// it posts its own result and sets no commit status.
func (a *dispatcher) startRepair(ctx context.Context) error {
	due, err := repairing.Due(ctx, a.client, a.at.Project, a.at.Env.Name, a.Now())
	if due == nil {
		return err
	}
	fact := hosting.NewFact[string]("repair-ci-run", a.at.Env.Name, a.at.Project)
	if seen, err := fact.Load(ctx, a.Facts, a.client.Repo); err != nil || seen == due.Seen {
		return err
	}
	t, err := a.GreenTarget(ctx, a.client, a.at)
	a.run.Cause.Commit = t.Commit
	if err != nil || t.Commit == "" { // GitLab starts the pipeline on a green tag, so one must exist
		return err
	}
	last, err := a.last(ctx)
	if err == nil && !last.Running {
		err = a.client.Forge.StartApply(ctx, a.client.Repo, a.job)
	}
	if err != nil || last.Running {
		return err
	}
	return fact.Save(ctx, a.Facts, a.client.Repo, due.Seen)
}

func (a *dispatcher) startIfDue(ctx context.Context) error {
	t, found, err := a.UnappliedTarget(ctx, a.client, a.at)
	if err != nil || !found {
		return err
	}
	snap, err := a.client.Snapshot(ctx)
	if err != nil {
		return err
	}
	mark, apply, markErr := applying.OnLedger(snap, t, a.Now())
	lines, linesErr := gather.GreenLines(ctx, a.client, a.at, t.Commit)
	request, err := gather.RequestFact(a.at).Load(ctx, a.Facts, a.client.Repo)
	now := gather.Cause{Commit: t.Commit, Approvals: approvalsIn(lines), Request: request, News: mark.News}
	marked := apply.Requested
	apply.Started = now == a.run.Cause
	apply.Requested = request != a.run.Cause.Request
	if err := errors.Join(markErr, linesErr, err); err != nil || !apply.Due() {
		return err
	}
	if apply.Requested && !marked { // without this record on the ledger, the job would retry every root
		if err := applying.MarkRequested(ctx, a.client, t); err != nil {
			return err
		}
	}
	return a.start(ctx, now)
}

// start stores the run before it requests it, so a lost response never starts a second one.
func (a *dispatcher) start(ctx context.Context, why gather.Cause) error {
	before := a.run
	a.run = gather.Dispatched{Branch: a.job.Branch, Cause: why, Number: before.Number + 1, Started: a.Now()}
	last, err := a.last(ctx)
	if err != nil || last.Running {
		return a.endIfPermanent(ctx, err)
	}
	a.run.After = last.ID
	if err := a.save(ctx, note.Pending, fmt.Sprintf("applying %s in CI, run %d", project.Short(why.Commit), a.run.Number)); err != nil {
		return err
	}
	err = a.client.Forge.StartApply(ctx, a.client.Repo, a.job)
	if _, limited := errors.AsType[*forges.RateLimited](err); limited {
		return errors.Join(err, gather.DispatchFact(a.at).Save(ctx, a.Facts, a.client.Repo, before))
	}
	return a.endIfPermanent(ctx, err)
}

func (a *dispatcher) last(ctx context.Context) (forges.JobRun, error) {
	a.job.Commit = a.run.Cause.Commit
	if a.job.File == "" && a.client.Repo.Instance.Kind != engine.GitLab {
		return forges.JobRun{}, gather.ErrNoWorkflow
	}
	return a.client.Forge.LastApply(ctx, a.client.Repo, a.job)
}

// follow ends the stored run once its commit is applied or its job is over.
func (a *dispatcher) follow(ctx context.Context) error {
	last, lastErr := a.last(ctx)
	repository.SetSnapshot(a.client, nil) // the job may have written since
	snap, err := a.client.Snapshot(ctx)
	if err != nil {
		return err
	}
	applied, err := recording.LastApplied(snap, a.at.Project, a.at.Env.Name)
	appeared := last.ID > a.run.After
	if appeared {
		a.run.URL = last.URL
	}
	switch {
	case err != nil:
		return err
	case applied != nil && applied.Commit == a.job.Commit:
		return a.end(ctx, note.Success, "applied with "+project.Short(applied.Commit))
	case lastErr != nil:
		return a.endIfPermanent(ctx, lastErr)
	case appeared && !last.Running:
		return a.takeResult(ctx)
	case !appeared && a.Now().Sub(a.run.Started) > startTimeout:
		return a.end(ctx, note.Failure, note.WithHint("the apply job did not start", hosting.RetryHint))
	}
	return nil
}

// takeResult copies the status of a CI job that has failed or waits for an approval. It is only displayed; no decision uses
// it.
func (a *dispatcher) takeResult(ctx context.Context) error {
	left, err := a.client.Forge.Status(ctx, a.client.Repo, a.job.Commit, note.Context(a.at.Context(project.StageApply)))
	if err != nil && !hosting.IsRejection(err) {
		return err
	}
	lines, err := gather.GreenLines(ctx, a.client, a.at, a.job.Commit)
	if err != nil {
		return err
	}
	// A pending status may also mean that the next wave's job died. With waves, check the ledger for a waiting gate.
	waits := a.at.Env.WaveGate == "" || len(gate.Waiting(lines, a.Now())) > 0 || approvalsIn(lines) > a.run.Cause.Approvals
	pendingByJob := left.State == forges.StatusPending && left.Description != a.run.Description
	atGate := pendingByJob && waits
	if left.State == forges.StatusFailure || atGate {
		return a.end(ctx, string(left.State), note.Description(left.Description))
	}
	hint := "see its log"
	if a.client.Repo.Instance.Kind == engine.GitLab {
		hint += ", and check that it uses the server's account"
	}
	return a.end(ctx, note.Failure, note.WithHint("the apply job ended without a result: "+hint, hosting.RetryHint))
}

// endIfPermanent ends the run with a failed status if a retry cannot fix the error. It returns any other error.
func (a *dispatcher) endIfPermanent(ctx context.Context, err error) error {
	if !hosting.IsRejection(err) {
		return err
	}
	if a.Poster.Warn != nil {
		a.Poster.Warn(ctx, "running "+a.job.Name, err)
	}
	problem := "CI does not know " + a.job.Name + ": enable Actions, and add it to the default branch"
	if a.client.Repo.Instance.Kind == engine.Forgejo {
		problem = "CI does not know " + a.job.Name + ": enable Actions (Forgejo 12, Gitea 1.25 or later)"
	}
	if forbidden, ok := errors.AsType[*forges.Forbidden](err); ok {
		problem = "cannot run the apply job: " + cmp.Or(forbidden.Advice, "grant chant "+forbidden.Permission)
	} else if rejected, ok := errors.AsType[*forges.Rejected](err); ok {
		problem = "regenerate the pipeline, or fix: " + rejected.Message
	} else if errors.Is(err, gather.ErrNoWorkflow) {
		problem = gather.NoWorkflow(a.at)
	}
	return a.end(ctx, note.Failure, note.WithHint(problem, hosting.RetryHint))
}

func (a *dispatcher) end(ctx context.Context, state, description string) error {
	a.run.Ended = true
	return a.save(ctx, state, description)
}

// save stores the run's status, and shows it on the commit and its pull requests.
func (a *dispatcher) save(ctx context.Context, state, description string) error {
	a.run.State = state
	a.run.Description = description
	if err := a.write().SetStatus(ctx, a.client, a.job.Commit, a.at, pullview.Status{Stage: project.StageApply, State: state, Description: description}, a.run.URL); err != nil {
		return err
	}
	if err := gather.DispatchFact(a.at).Save(ctx, a.Facts, a.client.Repo, a.run); err != nil {
		return err
	}
	return a.Wake(ctx, a.client.Repo, a.job.Branch)
}
