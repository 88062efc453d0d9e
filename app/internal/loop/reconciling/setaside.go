package reconciling

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// PlanSetAside stores a failed plan for a head whose plan job was running in repeated crashes of the server. It runs no
// code.
func (r *Reconciler) PlanSetAside(ctx context.Context, client *repository.Client, request hosting.PlanRequest, a gather.Aside) (*PlannedChange, error) {
	problem := repository.Refusef("%s; comment `chant plan` or push to try again (%s in the server's log)", a.Why(), a.Ref)
	return r.FailPlan(ctx, client, request, problem)
}

// FailPlan is PlanChange for a plan that must not run. It reads no root and needs no credentials.
func (r *Reconciler) FailPlan(ctx context.Context, client *repository.Client, request hosting.PlanRequest, problem error) (*PlannedChange, error) {
	return r.planChange(ctx, client, request, "", func(ctx context.Context, in planning.PullInput) ([]planning.PullPlan, planning.Trust, error) {
		return in.Fail(ctx, r.Stage, problem)
	})
}

// BranchSetAside shows on a commit and its pull request that a branch's job is postponed after repeated crashes. An empty
// sha means the tip.
func (r *Reconciler) BranchSetAside(ctx context.Context, client *repository.Client, sha, branch string, a gather.Aside) error {
	stageName := gather.StageRecord // this status is replaced once recording catches up
	if a.Kind == project.StageApply {
		stageName = a.Kind
	}
	return r.showStopped(ctx, client, sha, branch, stageName, &gather.Rejection{Aside: &a})
}

// PullSetAside shows on its head that a pull request is not being reconciled.
func (r *Reconciler) PullSetAside(ctx context.Context, client *repository.Client, number int, a gather.Aside) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil {
		return err
	}
	s := pullview.Status{Stage: project.StagePlan, State: note.Failure, Description: note.Description(a.Why() + "; it is tried again at " + a.Until.UTC().Format("15:04") + " UTC")}
	if change.State == engine.Merged {
		s.Stage = project.StageApply
	}
	return r.setBranchStatuses(ctx, client, change.Head, change.BaseBranch, s)
}
