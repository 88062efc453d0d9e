package reconciling

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Aside is a job that was running in repeated crashes of the server.
type Aside struct {
	Kind    string    `json:"kind"`
	Crashes int       `json:"crashes"`
	Until   time.Time `json:"until"`
	Ref     string    `json:"ref"` // finds the job in the log
}

// Retrier is a Requests that sets jobs aside.
type Retrier interface {
	// RetrySetAside starts those of a repository now, and returns their number.
	RetrySetAside(ctx context.Context, repo engine.Repo) (int, error)
}

func (a Aside) why() string {
	return fmt.Sprintf("%s job set aside: the server crashed %d times while it ran", a.Kind, a.Crashes)
}

func (a Aside) blocked() waiting.Wait {
	return waiting.Wait{
		Reason: waiting.JobFailing, Failure: true,
		Description: note.Description(a.why() + "; comment chant apply to try again"),
		Details: fmt.Sprintf("The server crashed %d times while this branch's %s job ran, so the job is set aside until %s UTC. "+
			"The operator finds it in the log as %s. Comment `chant apply` to try it now.\n", a.Crashes, a.Kind, a.Until.UTC().Format("2006-01-02 15:04"), a.Ref),
	}
}

// PlanSetAside is PlanChange with a failed plan, for which it reads no root.
func (r *Reconciler) PlanSetAside(ctx context.Context, client *repository.Client, request PlanRequest, a Aside) (*PlannedChange, error) {
	problem := failure.Refusef("%s; comment `chant plan` or push to try again (%s in the server's log)", a.why(), a.Ref)
	return r.FailPlan(ctx, client, request, problem)
}

// FailPlan is PlanChange for a plan that must not run. It reads no root and needs no credentials.
func (r *Reconciler) FailPlan(ctx context.Context, client *repository.Client, request PlanRequest, problem error) (*PlannedChange, error) {
	return r.planChange(ctx, client, request, "", func(in planning.PullInput) ([]planning.PullPlan, planning.Trust, error) {
		return in.Fail(ctx, r.Stage, problem)
	})
}

// BranchSetAside shows a branch's job on a commit and its pull request. An empty sha means the tip.
func (r *Reconciler) BranchSetAside(ctx context.Context, client *repository.Client, sha, branch string, a Aside) error {
	stageName := StageRecord // its status is replaced once the branch has nothing to record
	if a.Kind == project.StageApply {
		stageName = a.Kind
	}
	return r.stopped(ctx, client, sha, branch, stageName, &rejection{Aside: &a})
}

// PullSetAside shows on its head that a pull request is not being reconciled.
func (r *Reconciler) PullSetAside(ctx context.Context, client *repository.Client, number int, a Aside) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil {
		return err
	}
	s := status{project.StagePlan, note.Failure, note.Description(a.why() + "; it is tried again at " + a.Until.UTC().Format("15:04") + " UTC")}
	if change.State == engine.Merged {
		s.stage = project.StageApply
	}
	return r.setBranchStatuses(ctx, client, change.Head, change.BaseBranch, s)
}

// retryOrApply lets a plain `chant apply` start the jobs that are set aside.
func (q *request) retryOrApply(ctx context.Context) (answer, error) {
	retrier, can := q.Requests.(Retrier)
	if !can || len(q.cmd.Names()) > 0 {
		return q.apply(ctx)
	}
	switch n, err := retrier.RetrySetAside(ctx, q.client.Repo); {
	case err != nil:
		return answer{}, err
	case n == 0:
		return q.apply(ctx)
	}
	a := answer{rule: "retry of jobs that were set aside", reply: "The jobs that were set aside after crashes of the server are tried again. No stopped root is resumed."}
	o, err := q.obstacleAt(ctx, q.client, rejectedTarget(q.branch))
	if err != nil || o.Rejected == nil || o.Rejected.Aside == nil {
		return a, err
	}
	return a, errors.Join(posting.Save(ctx, q.Poster.Posts, q.client.Repo, rejectedTarget(q.branch), obstacle{}), q.Wake(ctx, q.client.Repo, q.branch))
}
