package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// outageQuietPeriod is how long a job waits for the forge or the remote before people are told.
const outageQuietPeriod = time.Minute

// troubleOf says why a job does not get done, or returns the zero Trouble while it is too early to tell.
func troubleOf(job *rivertype.JobRow, err error, now time.Time) mergestatus.Trouble {
	t := mergestatus.Trouble{Kind: job.Kind, Ref: fmt.Sprintf("job-%d", job.ID)}
	held, isHeld := errors.AsType[*lease.Held](err)
	_, limited := errors.AsType[*forges.RateLimited](err)
	_, snoozed := errors.AsType[*river.JobSnoozeError](err)
	lasts := now.Sub(job.CreatedAt) >= outageQuietPeriod
	unreachable := errors.Is(err, git.ErrUnreachable)
	failed := err != nil && !snoozed && !limited && !unreachable
	ledger := pullview.LedgerTrouble(err)
	switch {
	case ledger != "":
		t.Ledger = ledger
	case isHeld:
		t.Holder = held.Holder
	case limited && lasts:
		t.Cause = "the forge's rate limit is used up"
	case unreachable && lasts:
		t.Cause = "git cannot reach the repository"
	case failed && job.Attempt >= reportAfterAttempts:
		t.Cause = "internal error"
		if _, network := errors.AsType[*net.OpError](err); network {
			t.Cause = "network error"
		}
		if refusal, denied := errors.AsType[*forges.Forbidden](err); denied && refusal.Permission != "" {
			t.Cause = "for " + refusal.Call + ", chant's account needs " + refusal.Permission
		}
	default:
		return mergestatus.Trouble{}
	}
	return t
}

// troubleMiddleware stores why a branch's job keeps failing or waiting, so that the merged pull requests which need it can
// say so.
type troubleMiddleware struct {
	river.MiddlewareDefaults

	jobs *Jobs
}

// Work implements rivertype.WorkerMiddleware.
func (m *troubleMiddleware) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	a := argsOf(job)
	var fact hosting.Fact[mergestatus.Trouble]
	switch job.Kind {
	case gather.StageRecord, gather.JobTick, project.StageApply:
		fact = gather.TroubleFact(job.Kind, a.Branch, a.Env, a.Project)
	case gather.JobSettle:
		if a.Subject == store.SubjectBranch {
			fact = gather.TroubleFact(job.Kind, a.Name, "", "")
		}
	}
	err := do(ctx)
	t := troubleOf(job, err, m.jobs.Stage.Now())
	tooEarly := err != nil && t.Kind == "" // keep the stored reason until the new one is worth showing
	if fact.Name() == "" || tooEarly || ctx.Err() != nil {
		return err
	}
	if saveErr := m.jobs.saveTrouble(ctx, a.repoKey(), cmp.Or(a.Branch, a.Name), fact, t); saveErr != nil {
		m.jobs.Log.WarnContext(ctx, "cannot store the state of a job", "error", saveErr)
	}
	return err
}

// saveTrouble stores why a job fails or waits, and has its branch reconciled. The zero Trouble clears it.
func (j *Jobs) saveTrouble(ctx context.Context, repoKey, branch string, fact hosting.Fact[mergestatus.Trouble], t mergestatus.Trouble) error {
	repo, err := j.Repos.Get(ctx, repoKey)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	before, err := fact.Load(ctx, j.Facts, repo.Repo)
	unchanged := before.Kind == t.Kind && before.Holder == t.Holder && before.Cause == t.Cause && before.Ledger == t.Ledger
	if err != nil || unchanged {
		return err
	}
	if err := fact.Save(ctx, j.Facts, repo.Repo, t); err != nil {
		return err
	}
	if t.Kind == gather.JobSettle {
		return j.Reconciler.WakeMerges(ctx, repo.Repo, branch)
	}
	return j.Reconciler.Wake(ctx, repo.Repo, branch)
}

// endLeaseWait clears the stored reason of an apply job that has waited for its lease, and now has it.
func (j *Jobs) endLeaseWait(ctx context.Context, repo engine.Repo, a ApplyArgs) error {
	fact := gather.TroubleFact(project.StageApply, a.Branch, a.Env, a.Project)
	t, err := fact.Load(ctx, j.Facts, repo)
	if err != nil || t.Holder == "" {
		return err
	}
	return j.saveTrouble(ctx, a.RepoKey, a.Branch, fact, mergestatus.Trouble{})
}

// showFailure shows operators and a pull request that its reconciliation keeps failing.
func (j *Jobs) showFailure(ctx context.Context, client *repository.Client, job *rivertype.JobRow, s store.SubjectState, cause error) {
	t := troubleOf(job, cause, j.Stage.Now())
	number, err := numberOf(s.Name)
	if t.Kind == "" || s.Kind != store.SubjectPull || err != nil {
		return
	}
	err = reconciling.StorePullTrouble(ctx, j.Reconciler, client, number, t)
	if _, limited := errors.AsType[*forges.RateLimited](cause); !limited {
		err = errors.Join(err, reconciling.PullFailed(ctx, j.Reconciler, client, number, t))
	}
	if err != nil {
		j.Log.WarnContext(ctx, "cannot show the failure on the pull request", "error", err)
	}
}
