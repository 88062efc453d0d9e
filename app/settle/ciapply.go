package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/applying"
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// startTimeout is how long a run that was requested may take to appear.
const startTimeout = 10 * time.Minute

// PullRaiser is a Next that can reconcile the merged pull requests that wait for an apply.
type PullRaiser interface {
	// RaisePulls reconciles the unfinished pull requests for which wanted is true.
	RaisePulls(ctx context.Context, repo engine.Repo, wanted func(number int) (bool, error)) error
}

// ciRun is the last apply job that the server started for an environment and project.
type ciRun struct {
	Branch  string    `json:"branch"`
	Cause   cause     `json:"cause"`
	After   int64     `json:"after"` // ID of the forge's previous run
	Number  int       `json:"number"`
	Started time.Time `json:"started"`
	Ended   bool      `json:"ended"`

	State       string `json:"state"`
	Description string `json:"description"`
	URL         string `json:"url"`
}

func ciRunTarget(at usecase.StatusPlace) string { return "ci-run:" + at.Env.Name + ":" + at.Member }

func ciRequestTarget(at usecase.StatusPlace) string {
	return "ci-request:" + at.Env.Name + ":" + at.Member
}

// cause is what a job is started for. Unlike a job's mark on the ledger, it does not change
// when the job records a merge.
type cause struct {
	Commit    string `json:"commit"`
	Approvals int    `json:"approvals"` // at the commit's own gates
	Request   string `json:"request"`   // the last `chant apply` comment
}

// starts reports whether to start another job. due means that no job has seen the ledger as it is.
func (c cause) starts(last cause, due bool) bool {
	return c.Request != last.Request || due && c != last
}

// ciApply starts and follows the apply jobs of one environment and project. Only the
// reconciliation of its branch uses it, so nothing else writes the stored run.
type ciApply struct {
	*Settler

	site *usecase.Site
	at   usecase.StatusPlace
	jobs forges.ApplyJobs
	job  forges.ApplyJob
	run  ciRun
}

// settleJobs advances the applies of a branch that run in CI.
func (s *Settler) settleJobs(ctx context.Context, site *usecase.Site, tip string, places []usecase.StatusPlace) error {
	var failed []error
	for _, at := range inCI(places) {
		jobs, ok := site.Forge.(forges.ApplyJobs)
		if !ok {
			return fmt.Errorf("execution: ci: %w", forges.ErrNotSupported)
		}
		a := &ciApply{Settler: s, site: site, at: at, jobs: jobs}
		a.job = forges.ApplyJob{Name: pipelineName(at), Branch: at.Env.Branch, Shared: len(inCI(places)) > 1}
		failed = append(failed, a.settle(ctx, tip))
	}
	return errors.Join(failed...)
}

func (a *ciApply) settle(ctx context.Context, tip string) (err error) {
	if a.run, err = loadPost[ciRun](ctx, a.Poster.Posts, a.site.Repo, ciRunTarget(a.at)); err != nil {
		return err
	}
	if a.job.File, _, err = workflowFile(ctx, a.site, tip, a.job.Name); err != nil {
		return err
	}
	if a.run.Number > 0 && !a.run.Ended {
		if err := a.follow(ctx); err != nil || !a.run.Ended {
			return err
		}
	}
	return a.startIfDue(ctx)
}

func (a *ciApply) startIfDue(ctx context.Context) error {
	t, found, err := a.unapplied(ctx, a.site, a.at)
	if err != nil || !found {
		return err
	}
	snap, err := a.site.Snapshot(ctx)
	if err != nil {
		return err
	}
	_, due, dueErr := applying.Due(snap, t, a.at.Member)
	lines, linesErr := greenLines(snap, a.at, t.Commit)
	request, err := loadPost[string](ctx, a.Poster.Posts, a.site.Repo, ciRequestTarget(a.at))
	approvals := slices.DeleteFunc(lines, func(l gate.Record) bool { return !l.IsResolution() })
	now := cause{Commit: t.Commit, Approvals: len(approvals), Request: request}
	if err := errors.Join(dueErr, linesErr, err); err != nil || !now.starts(a.run.Cause, due) {
		return err
	}
	return a.start(ctx, now)
}

// unapplied returns the green commit that an apply job would apply now.
func (s *Settler) unapplied(ctx context.Context, site *usecase.Site, at usecase.StatusPlace) (t usecase.Target, found bool, err error) {
	if !at.Env.ApplyOnMerge {
		return t, false, nil
	}
	t, err = s.GreenTarget(ctx, usecase.ApplyInput{Site: site, Branch: at.Env.Branch, Env: at.Env.Name, Member: at.Member})
	if _, refused := errors.AsType[*usecase.Refusal](err); refused {
		return t, false, nil
	}
	return t, err == nil && !t.Done && t.Refusal == "" && t.Policy.Env.ApplyOnMerge, err
}

// start stores the run before it requests it, so a lost response never starts a second one.
func (a *ciApply) start(ctx context.Context, why cause) error {
	before := a.run
	a.run = ciRun{Branch: a.job.Branch, Cause: why, Number: before.Number + 1, Started: a.Now()}
	last, err := a.last(ctx)
	if err != nil || last.Running {
		return a.unlessRefused(ctx, err)
	}
	a.run.After = last.ID
	if err := a.save(ctx, note.Pending, fmt.Sprintf("applying %s in CI, run %d", project.Short(why.Commit), a.run.Number)); err != nil {
		return err
	}
	err = a.jobs.StartApply(ctx, a.site.Repo, a.job)
	if _, limited := errors.AsType[*forges.RateLimited](err); limited {
		return errors.Join(err, savePost(ctx, a.Poster.Posts, a.site.Repo, ciRunTarget(a.at), before))
	}
	return a.unlessRefused(ctx, err)
}

func (a *ciApply) last(ctx context.Context) (forges.JobRun, error) {
	if a.job.Commit = a.run.Cause.Commit; a.job.File == "" && a.site.Repo.Instance.Kind != engine.GitLab {
		return forges.JobRun{}, errNoWorkflow
	}
	return a.jobs.LastApply(ctx, a.site.Repo, a.job)
}

// follow ends the stored run once its commit is applied or its job is over.
func (a *ciApply) follow(ctx context.Context) error {
	last, lastErr := a.last(ctx)
	repository.SetSnapshot(a.site, nil) // the job may have written since
	snap, err := a.site.Snapshot(ctx)
	if err != nil {
		return err
	}
	applied, err := recording.LastApplied(snap, a.at.Member, a.at.Env.Name)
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
		return a.unlessRefused(ctx, lastErr)
	case appeared && !last.Running:
		return a.takeResult(ctx, snap)
	case !appeared && a.Now().Sub(a.run.Started) > startTimeout:
		return a.end(ctx, note.Failure, note.WithHint("the apply job did not start", retryHint))
	}
	return nil
}

// takeResult keeps the status of a job that failed or waits for an approval. It is only displayed.
func (a *ciApply) takeResult(ctx context.Context, snap *ledger.Snapshot) error {
	left, err := a.site.Forge.Status(ctx, a.site.Repo, a.job.Commit, note.Context(a.at.Context(project.StageApply)))
	if err != nil && !refusedBy(err) {
		return err
	}
	lines, err := greenLines(snap, a.at, a.job.Commit)
	if err != nil {
		return err
	}
	// The job of a wave also leaves a pending status if the next wave's job dies.
	waits := strings.Contains(left.Description, "approval") || len(gate.Waiting(lines, a.Now())) > 0
	if left.State == forges.StatusFailure || left.State == forges.StatusPending && left.Description != a.run.Description && waits {
		return a.end(ctx, string(left.State), note.Description(left.Description))
	}
	hint := "see its log"
	if a.site.Repo.Instance.Kind == engine.GitLab {
		hint += ", and check that it uses the server's account"
	}
	return a.end(ctx, note.Failure, note.WithHint("the apply job ended without a result: "+hint, retryHint))
}

// unlessRefused ends the run if a retry cannot fix the error, and returns any other.
func (a *ciApply) unlessRefused(ctx context.Context, err error) error {
	if !refusedBy(err) {
		return err
	}
	if a.Poster.Warn != nil {
		a.Poster.Warn(ctx, "running "+a.job.Name, err)
	}
	problem := "CI does not know " + a.job.Name + ": enable Actions, and add it to the default branch"
	if a.site.Repo.Instance.Kind == engine.Forgejo {
		problem = "CI does not know " + a.job.Name + ": enable Actions (Forgejo 12, Gitea 1.25 or later)"
	}
	if forbidden, ok := errors.AsType[*forges.Forbidden](err); ok {
		problem = "cannot run the apply job: grant chant " + forbidden.Permission
	} else if rejected, ok := errors.AsType[*forges.Rejected](err); ok {
		problem = "regenerate the pipeline, or fix: " + rejected.Message
	} else if errors.Is(err, errNoWorkflow) {
		problem = noWorkflow(a.at)
	}
	return a.end(ctx, note.Failure, note.WithHint(problem, retryHint))
}

func (a *ciApply) end(ctx context.Context, state, description string) error {
	a.run.Ended = true
	return a.save(ctx, state, description)
}

// save stores the run's status, and shows it on the commit and its pull requests.
func (a *ciApply) save(ctx context.Context, state, description string) error {
	a.run.State, a.run.Description = state, description
	if err := a.say(ctx, a.site, a.job.Commit, project.StageApply, a.at, state, description, a.run.URL); err != nil {
		return err
	}
	next, ok := a.Next.(PullRaiser)
	if err := savePost(ctx, a.Poster.Posts, a.site.Repo, ciRunTarget(a.at), a.run); err != nil || !ok {
		return err
	}
	return next.RaisePulls(ctx, a.site.Repo, func(number int) (bool, error) {
		return loadPost[bool](ctx, a.Poster.Posts, a.site.Repo, ciMergedTarget(number))
	})
}
