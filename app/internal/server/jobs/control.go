package jobs

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// cancelPoll is how often a running job looks for a cancel request.
const cancelPoll = 250 * time.Millisecond

// startLogs starts storing step logs and rendering text plans.
func (r *Runner) startLogs(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	r.textPlans = steplog.NewTextPlans(ctx, func() bool { return r.running.Load() > 0 }, r.current.Load().Stage.Fault)
	stopRecorder := r.recorder.Start(ctx, r.log)
	return sync.OnceFunc(func() {
		cancel()
		r.textPlans.Wait()
		stopRecorder()
	})
}

// options returns the settings of every job that plans. Such a job refreshes in full, and shares what it has read through
// the plan cache.
func (j *Jobs) options() runctl.Options {
	return runctl.Options{
		Cache: j.planCache(), Started: j.Stage.Now(),
		PlanTimeout:  runctl.Timeout{After: j.Config.PlanTimeout, Setting: "timeouts.plan"},
		ApplyTimeout: runctl.Timeout{After: j.Config.ApplyTimeout, Setting: "timeouts.apply"},
	}
}

// control connects a running plan or apply job to its log and its cancel request.
type control struct {
	subject    steplog.Subject // must be set before the first step
	signal     *runctl.Signal
	superseded atomic.Bool
	stop       func()
}

// control returns the context for a job's steps. A job that was cancelled while queued
// still runs: its steps fail at once, and that stored result keeps it from being queued again.
func (j *Jobs) control(ctx context.Context, job *rivertype.JobRow) (context.Context, *control, error) {
	c := &control{signal: runctl.NewSignal(ctx)}
	// An apply can outlive the job's context, and must still be cancellable then.
	polling, stop := context.WithCancel(context.WithoutCancel(ctx))
	if err := c.poll(ctx, j.DB, job); err != nil {
		stop()
		return nil, nil, err
	}
	j.running.Add(1)
	c.stop = func() { stop(); j.running.Add(-1) }
	go func() {
		for time.Sleep(cancelPoll); polling.Err() == nil; time.Sleep(cancelPoll) {
			_ = c.poll(polling, j.DB, job) // the next poll retries
		}
	}()
	o := j.options()
	o.Cancel = c.signal
	o.Log = func(phase runctl.Phase, name string) runctl.StepLog {
		return j.recorder.Open(c.subject, name+": "+string(phase))
	}
	return j.textPlans.With(runctl.With(ctx, o), func(name string) runctl.StepLog {
		return j.recorder.Open(c.subject, name+": text plan")
	}), c, nil
}

func (c *control) poll(ctx context.Context, db *store.DB, job *rivertype.JobRow) error {
	request, err := store.NewCancels(db).Get(ctx, job.ID, job.CreatedAt)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err == nil {
		c.superseded.Store(request.Superseded)
		c.signal.Cancel(request.By)
	}
	return err
}

// cancelSteps returns a context in which each step of a job's run can be cancelled by itself.
func (w *applyWorker) cancelSteps(steps context.Context, repo engine.Repo, s *applySlot) context.Context {
	o := runctl.From(steps)
	o.AwaitCancel = func(ctx context.Context, step string) string {
		s.mu.Lock()
		run := s.run
		s.mu.Unlock()
		for time.Sleep(cancelPoll); ctx.Err() == nil; time.Sleep(cancelPoll) {
			if by, _ := commands.StepCancelledBy(ctx, w.Reconciler.Commands(), repo, run, step); by != "" { // the next poll retries
				return by
			}
		}
		return ""
	}
	return runctl.With(steps, o)
}

// interruptApplies interrupts what an earlier server process started in a run's directory.
func (j *Jobs) interruptApplies(ctx context.Context, dir string) {
	for _, step := range supervisedIn(dir, "members", "groups") {
		if err := exec.Interrupt(step); err != nil {
			j.Log.ErrorContext(ctx, "cannot interrupt the apply", "error", err)
		}
	}
}

// markPlansCancelled replaces each failed plan of a cancelled job with a report of the cancel. That report has no
// hashes of inputs, so a change of the base branch does not restart the plan either.
func markPlansCancelled(plans []planning.PullPlan, a PlanArgs, cancelled error) (err error) {
	for i := 0; cancelled != nil && err == nil && i < len(plans); i++ {
		if p := &plans[i]; p.Report.Status == report.PlanFailed {
			p.Set = nil
			p.Report, err = planning.PullInput{Head: a.Head, Number: a.Number}.FailedReport(p.Policy, p.Project, p.Report.Base, cancelled)
		}
	}
	return err
}
