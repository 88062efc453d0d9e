package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// A job that was running in several crashes of the server is suspected of causing them. Such jobs run one at a time, so
// that the next crash shows the cause. An apply cannot wait for its turn, because it must renew its lease, so it is
// allowed more crashes.
const (
	crashLimit      = queue.Suspect + 1
	applyCrashLimit = queue.Suspect + 3
	firstAside      = time.Hour // doubles with each further crash
	longestAside    = 24 * time.Hour
)

// crashGuard keeps a job that crashes the server from doing so at every start.
type crashGuard struct {
	river.MiddlewareDefaults
	*Jobs
}

// Work implements rivertype.WorkerMiddleware.
func (g *crashGuard) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	c := queue.CrashesOf(job)
	isApply := job.Kind == ApplyArgs{}.Kind()
	limit := crashLimit
	if isApply {
		limit = applyCrashLimit
	}
	switch left := c.Left(g.Stage.Now()); {
	case c.Count < queue.Suspect:
		return do(ctx)
	case left > 0:
		return river.JobSnooze(left)
	case c.Count >= limit && c.AsideAt != c.Count:
		if applying, err := g.stepRuns(ctx, job); err != nil {
			return retryLater(err)
		} else if !applying {
			return g.setAside(ctx, job, c, min(firstAside<<min(c.Count-limit, 5), longestAside), do)
		}
	}
	if !isApply {
		key := []string{"suspect"}
		if job.Kind == queuePart { // parts use another lock, since their plan job may hold this one
			key = append(key, job.Kind)
		}
		unlock, err := tryLock(ctx, g.replica, key...)
		if err != nil {
			return err
		}
		defer unlock()
	}
	return g.try(ctx, job, c, do)
}

func (g *crashGuard) try(ctx context.Context, job *rivertype.JobRow, c queue.Crashes, do func(context.Context) error) error {
	c.OnTrial = true
	if err := g.replica.SaveCrashes(ctx, job.ID, c); err != nil {
		return err
	}
	result := do(ctx)
	c.OnTrial = false
	if err := g.replica.SaveCrashes(context.WithoutCancel(ctx), job.ID, c); err != nil {
		g.Log.WarnContext(ctx, "ending a job's trial", "error", err)
	}
	return result
}

// stepRuns reports whether the Terraform process of an apply job has outlived the crash. The job must then run, to renew the
// lease.
func (g *crashGuard) stepRuns(ctx context.Context, job *rivertype.JobRow) (bool, error) {
	if job.Kind != (ApplyArgs{}).Kind() {
		return false, nil
	}
	a := argsOf(job)
	client, err := g.Sites.Open(ctx, a.repoKey())
	if err != nil {
		return false, err
	}
	running, err := g.Facts.Running(ctx, client.Repo, a.Env, a.Project)
	return slices.ContainsFunc(running, func(run hosting.Run) bool { return anyRunning(supervisedIn(run.Apply.Dir, "members", "groups")) }), err
}

type asideKey struct{}

// setAside postpones a job that keeps crashing the server, and tells users why. It stores the delay first, because
// telling them may crash too. A plan fails instead, and its pull request can ask for another.
func (g *crashGuard) setAside(ctx context.Context, job *rivertype.JobRow, before queue.Crashes, wait time.Duration, do func(context.Context) error) error {
	aside := gather.Aside{Kind: job.Kind, Crashes: before.Count, Until: g.Stage.Now().Add(wait), Ref: fmt.Sprintf("job-%d", job.ID)}
	if err := g.replica.SaveCrashes(ctx, job.ID, queue.Crashes{Count: before.Count, AsideAt: before.Count, Until: aside.Until.Unix()}); err != nil {
		return err
	}
	g.Log.ErrorContext(ctx, "job set aside, because the server crashed repeatedly while it ran", "crashes", aside.Crashes)
	var err error
	if job.Kind == (PlanArgs{}).Kind() || job.Kind == queuePart {
		if err = do(context.WithValue(ctx, asideKey{}, aside)); err == nil {
			return nil
		}
	} else if err = g.showAside(ctx, argsOf(job), aside); err == nil {
		return river.JobSnooze(wait)
	}
	return errors.Join(retryLater(err), g.replica.SaveCrashes(context.WithoutCancel(ctx), job.ID, before))
}

func (g *crashGuard) showAside(ctx context.Context, a commonArgs, aside gather.Aside) error {
	if a.Subject == store.SubjectBranch {
		a.Branch = a.Name
	}
	if a.Branch == "" && a.Subject != store.SubjectPull {
		return nil // the job has no commit to show a status on
	}
	client, err := g.Sites.Open(ctx, a.repoKey())
	if err != nil {
		return err
	}
	if a.Branch != "" {
		return g.Reconciler.BranchSetAside(ctx, client, cmp.Or(a.Commit, a.Tip), a.Branch, aside)
	}
	number, err := numberOf(a.Name)
	if err != nil {
		return err
	}
	return g.Reconciler.PullSetAside(ctx, client, number, aside)
}

// RetrySetAside implements hosting.Queue. It retries the jobs that were postponed for crashing the server.
func (q *Queue) RetrySetAside(ctx context.Context, repo engine.Repo) (retried int, _ error) {
	waiting, err := q.listJobs(ctx, river.NewJobListParams().States(rivertype.JobStateScheduled))
	if err != nil {
		return 0, err
	}
	for _, job := range waiting {
		c := queue.CrashesOf(job)
		if c.Until == 0 || argsOf(job).repoKey() != repo.Key() {
			continue
		}
		c.Until = 0
		if err := q.replica.SaveCrashes(ctx, job.ID, c); err != nil {
			return retried, err
		}
		if err := q.db.InTx(ctx, func(tx *sql.Tx) error {
			_, err := q.client.JobRetryTx(ctx, tx, job.ID)
			return err
		}); err != nil {
			return retried, err
		}
		retried++
	}
	return retried, nil
}
