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

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/project"
)

// crews has the apply jobs of this process by environment. The zero value is ready to use.
type crews struct {
	mu    sync.Mutex
	byEnv map[[2]string]*crew
}

// crew is the jobs that apply to one environment. They share its lock and its lease, and plan one at a time.
type crew struct {
	jobs   int
	unlock func()
	lease  stage.SharedLease
	// planner is the job that has no stored run yet, or nil. runs are those of the others.
	planner *seat
	runs    []int64
	// overlapped reports that two runs have been in progress at once.
	overlapped bool
}

// seat is one job's place in a crew.
type seat struct {
	*crews

	crew *crew
	key  [2]string
	job  *rivertype.JobRow
	run  int64
}

// takeSeat adds a job to its environment's crew, or snoozes it.
func (w *applyWorker) takeSeat(ctx context.Context, job *river.Job[ApplyArgs]) (*seat, error) {
	s := &seat{crews: &w.crews, job: job.JobRow, key: [2]string{job.Args.RepoKey, project.LeaseKey(job.Args.Env, job.Args.Member)}}
	running, err := w.runningIDs(ctx, job.Args)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.crew = s.byEnv[s.key]; s.crew == nil {
		unlock, err := tryLock(ctx, w.replica, "apply", s.key[0], s.key[1])
		if err != nil {
			return nil, err
		}
		if s.crew = (&crew{unlock: unlock}); s.byEnv == nil {
			s.byEnv = map[[2]string]*crew{}
		}
		s.byEnv[s.key] = s.crew
	}
	if s.crew.planner != nil || job.Args.waits() && len(running) > 0 && len(s.crew.without(running)) == 0 {
		return nil, river.JobSnooze(lockWait)
	}
	s.crew.planner = s
	s.crew.jobs++
	return s, nil
}

// waits reports whether a job starts no apply beside a running one.
func (a ApplyArgs) waits() bool { return a.Drift || a.Beside == 0 && !a.asked() }

func (w *applyWorker) runningIDs(ctx context.Context, a ApplyArgs) ([]int64, error) {
	return w.Facts.RunningIDs(ctx, a.RepoKey, a.Env, a.Member)
}

// without returns the runs that no job of the crew has.
func (c *crew) without(runs []int64) []int64 {
	return slices.DeleteFunc(slices.Clone(runs), func(id int64) bool { return slices.Contains(c.runs, id) })
}

func (s *seat) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.crew.planner == s {
		s.crew.planner = nil
	}
	s.crew.runs = slices.DeleteFunc(s.crew.runs, func(id int64) bool { return id == s.run })
	if s.crew.jobs--; s.crew.jobs == 0 {
		delete(s.byEnv, s.key)
		s.crew.unlock()
	}
}

// interrupted returns a running run that no job of the crew has, or 0. It prefers the one that the job had before.
func (s *seat) interrupted(running []int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.crew.overlapped = s.crew.overlapped || len(running) > 1
	free := s.crew.without(running)
	if own := runOf(s.job); slices.Contains(free, own) {
		return own
	}
	return append(free, 0)[0]
}

// adopt gives a job its stored run, and lets the next job plan.
func (w *applyWorker) adopt(ctx context.Context, s *seat, run int64) error {
	s.mu.Lock()
	s.run, s.crew.planner, s.crew.runs = run, nil, append(s.crew.runs, run)
	s.mu.Unlock()
	_, err := w.client.JobUpdate(ctx, s.job.ID, &river.JobUpdateParams{Output: run})
	return err
}

// runOf returns the stored run that an apply job has adopted, or 0.
func runOf(job *rivertype.JobRow) (id int64) {
	_ = json.Unmarshal(job.Output(), &id) // it has none before that
	return id
}

// errOthersRun makes a job wait for the other applies of its environment.
var errOthersRun = errors.New("another apply is running")

// overlap returns the running applies, if a job may start beside them.
func (w *applyWorker) overlap(ctx context.Context, site *repository.Client, a ApplyArgs, s *seat) (applying.Overlap, error) {
	running, err := w.Facts.Running(ctx, site.Repo, a.Env, a.Member)
	o := applying.Overlap{Lease: &s.crew.lease, Running: hosting.Applies(running)}
	if err != nil || len(running) == 0 {
		return o, err
	}
	if a.waits() || slices.ContainsFunc(o.Running, func(other *applying.Apply) bool { return !applying.Admits(other) }) {
		return o, errOthersRun
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.crew.overlapped = true
	return o, nil
}

// join has the running applies hand over, and returns the input for an apply that follows the newest run.
func (w *applyWorker) join(ctx context.Context, in applying.ApplyInput, o applying.Overlap, newest hosting.Run) (applying.ApplyInput, error) {
	for _, a := range o.Running {
		if err := applying.HandOver(ctx, in.Site, a, w.Stage.Now()); errors.Is(err, applying.ErrNotUnderWay) {
			return in, errOthersRun
		} else if err != nil {
			return in, err
		}
	}
	awaited, err := w.Reconciler.Awaited(ctx, in.Site.Repo, newest.Apply)
	o.Ended = hosting.Applies(awaited)
	return applying.Beside(in, o), err
}

func (w *applyWorker) journal(j *facts.Journal, s *seat, site *repository.Client) *crewJournal {
	return &crewJournal{Journal: j, worker: w, seat: s, site: site}
}

// crewJournal stores the run of a job in a crew.
type crewJournal struct {
	*facts.Journal

	worker   *applyWorker
	seat     *seat
	site     *repository.Client
	reserved int
	passed   []int
}

// Save implements applying.Journal. When an apply has finished a root that another may wait for, the branch is reconciled.
func (j *crewJournal) Save(ctx context.Context, a *applying.Apply) error {
	if err := j.Journal.Save(ctx, a); err != nil || !j.Kept() {
		return err
	}
	if j.seat.run == 0 {
		if err := j.worker.adopt(ctx, j.seat, j.ID()); err != nil {
			return err
		}
	}
	j.reportPassed(ctx, a)
	j.seat.mu.Lock()
	overlapped := j.seat.crew.overlapped
	j.seat.mu.Unlock()
	if !overlapped {
		return nil
	}
	before := j.reserved
	if j.reserved = len(applying.Reserved(a)); j.reserved == before || j.reserved == 0 { // its end does that too
		return nil
	}
	return j.worker.Reconciler.Wake(ctx, j.site.Repo, a.Branch)
}

// reportPassed wakes the branch when the own roots of a pull request have just ended. A failure must not stop the apply.
func (j *crewJournal) reportPassed(ctx context.Context, a *applying.Apply) {
	passed := slices.DeleteFunc(applying.Passed(a), func(number int) bool { return slices.Contains(j.passed, number) })
	if len(passed) == 0 {
		return
	}
	j.passed = append(j.passed, passed...)
	err := errors.Join(j.worker.announcer.notifyFailures(ctx, j.site, a, j.ID()), j.worker.Reconciler.Wake(ctx, j.site.Repo, a.Branch))
	if err != nil && ctx.Err() == nil {
		j.worker.Reconciler.Fault(ctx, fmt.Errorf("reporting on #%d during an apply: %w", passed[0], err))
	}
}
