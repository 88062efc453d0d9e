package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/project"
)

// applyTable has the apply jobs of this process, by environment. The zero value is ready to use.
type applyTable struct {
	mu    sync.Mutex
	byEnv map[[2]string]*envApplies
}

// envApplies is the jobs that apply to one environment at the same time. They share its lock and its lease, and plan one at
// a time.
type envApplies struct {
	jobs   int
	unlock func()
	lease  stage.SharedLease
	// planner is the job that has no stored run yet, or nil. runs are those of the others.
	planner *applySlot
	runs    []int64
	// overlapped reports that two runs have been in progress at once.
	overlapped bool
}

// applySlot is one job's entry in an envApplies.
type applySlot struct {
	*applyTable

	env *envApplies
	key [2]string
	job *rivertype.JobRow
	run int64
}

// takeSlot adds a job to those of its environment, or snoozes it if it must wait for them.
func (w *applyWorker) takeSlot(ctx context.Context, job *river.Job[ApplyArgs]) (*applySlot, error) {
	s := &applySlot{applyTable: &w.applyTable, job: job.JobRow, key: [2]string{job.Args.RepoKey, project.LeaseKey(job.Args.Env, job.Args.Project)}}
	running, err := w.runningIDs(ctx, job.Args)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.env = s.byEnv[s.key]
	if s.env == nil {
		unlock, err := tryLock(ctx, w.replica, "apply", s.key[0], s.key[1])
		if err != nil {
			return nil, err
		}
		s.env = (&envApplies{unlock: unlock})
		if s.byEnv == nil {
			s.byEnv = map[[2]string]*envApplies{}
		}
		s.byEnv[s.key] = s.env
	}
	othersRun := len(running) > 0 && len(s.env.without(running)) == 0 // every running run already has a job
	mustWait := job.Args.runsAlone() && othersRun
	if s.env.planner != nil || mustWait {
		return nil, river.JobSnooze(lockWait)
	}
	s.env.planner = s
	s.env.jobs++
	return s, nil
}

// runsAlone reports whether a job must wait for the running applies of its environment.
func (a ApplyArgs) runsAlone() bool {
	mayOverlap := a.Beside != 0 || a.asked()
	return a.Drift || !mayOverlap
}

func (w *applyWorker) runningIDs(ctx context.Context, a ApplyArgs) ([]int64, error) {
	return w.Facts.RunningIDs(ctx, a.RepoKey, a.Env, a.Project)
}

// without returns the runs that none of the jobs is working on.
func (c *envApplies) without(runs []int64) []int64 {
	return slices.DeleteFunc(slices.Clone(runs), func(id int64) bool { return slices.Contains(c.runs, id) })
}

func (s *applySlot) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.env.planner == s {
		s.env.planner = nil
	}
	s.env.runs = slices.DeleteFunc(s.env.runs, func(id int64) bool { return id == s.run })
	if s.env.jobs--; s.env.jobs == 0 {
		delete(s.byEnv, s.key)
		s.env.unlock()
	}
}

// interrupted returns an unfinished run that no job has adopted, or 0. It prefers the one that this job had before a
// restart.
func (s *applySlot) interrupted(running []int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.env.overlapped = s.env.overlapped || len(running) > 1
	free := s.env.without(running)
	if own := runOf(s.job); slices.Contains(free, own) {
		return own
	}
	return append(free, 0)[0]
}

// adopt assigns a stored run to a job, and lets the next job plan.
func (w *applyWorker) adopt(ctx context.Context, s *applySlot, run int64) error {
	s.mu.Lock()
	s.run = run
	s.env.planner = nil
	s.env.runs = append(s.env.runs, run)
	s.mu.Unlock()
	_, err := w.client.JobUpdate(ctx, s.job.ID, &river.JobUpdateParams{Output: run})
	return err
}

// runOf returns the stored run that an apply job has adopted, or 0.
func runOf(job *rivertype.JobRow) (id int64) {
	_ = json.Unmarshal(job.Output(), &id) // the output is empty until a run is adopted
	return id
}

// errOtherApply makes a job wait for the other applies of its environment.
var errOtherApply = errors.New("another apply is running")

// overlap returns the running applies, if a job may start beside them.
func (w *applyWorker) overlap(ctx context.Context, client *repository.Client, a ApplyArgs, s *applySlot) (applying.Overlap, error) {
	running, err := w.Facts.Running(ctx, client.Repo, a.Env, a.Project)
	o := applying.Overlap{Lease: &s.env.lease, Running: hosting.Applies(running)}
	if err != nil || len(running) == 0 {
		return o, err
	}
	if a.runsAlone() || slices.ContainsFunc(o.Running, func(other *applying.Apply) bool { return !applying.Admits(other) }) {
		return o, errOtherApply
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.env.overlapped = true
	return o, nil
}

// join makes the running applies record the roots that they have finished, and reserve their other roots. It returns
// the input of an apply that runs beside them.
func (w *applyWorker) join(ctx context.Context, in applying.ApplyInput, o applying.Overlap, newest hosting.Run) (applying.ApplyInput, error) {
	for _, a := range o.Running {
		if err := applying.HandOver(ctx, in.Client, a, w.Stage.Now()); errors.Is(err, applying.ErrNotUnderWay) {
			return in, errOtherApply
		} else if err != nil {
			return in, err
		}
	}
	awaited, err := w.Reconciler.Awaited(ctx, in.Client.Repo, newest.Apply)
	o.Ended = hosting.Applies(awaited)
	return applying.Beside(in, o), err
}

func (w *applyWorker) journal(j *storage.Journal, s *applySlot, client *repository.Client) *slotJournal {
	return &slotJournal{Journal: j, worker: w, slot: s, client: client}
}

// slotJournal stores the progress of one job's run.
type slotJournal struct {
	*storage.Journal

	worker   *applyWorker
	slot     *applySlot
	client   *repository.Client
	reserved int
	passed   []int
}

// Save implements applying.Journal. When an apply has finished a root that another may wait for, the branch is reconciled.
func (j *slotJournal) Save(ctx context.Context, a *applying.Apply) error {
	if err := j.Journal.Save(ctx, a); err != nil || !j.Kept() {
		return err
	}
	if j.slot.run == 0 {
		if err := j.worker.adopt(ctx, j.slot, j.ID()); err != nil {
			return err
		}
	}
	j.reportPassed(ctx, a)
	j.slot.mu.Lock()
	overlapped := j.slot.env.overlapped
	j.slot.mu.Unlock()
	if !overlapped {
		return nil
	}
	before := j.reserved
	j.reserved = len(applying.Reserved(a))
	if j.reserved == before || j.reserved == 0 { // when no root is reserved, the apply's end wakes the branch
		return nil
	}
	return j.worker.Reconciler.Wake(ctx, j.client.Repo, a.Branch)
}

// reportPassed has a pull request's note updated as soon as its own roots have ended, while the apply continues with others.
// A failure must not stop the apply.
func (j *slotJournal) reportPassed(ctx context.Context, a *applying.Apply) {
	passed := slices.DeleteFunc(runview.Passed(a), func(number int) bool { return slices.Contains(j.passed, number) })
	if len(passed) == 0 {
		return
	}
	j.passed = append(j.passed, passed...)
	err := errors.Join(j.worker.announcer.notifyFailures(ctx, j.client, a, j.ID()), j.worker.Reconciler.Wake(ctx, j.client.Repo, a.Branch))
	if err != nil && ctx.Err() == nil {
		j.worker.Reconciler.Fault(ctx, fmt.Errorf("reporting on #%d during an apply: %w", passed[0], err))
	}
}
