package pullview

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// Descriptions that several states share.
const (
	NothingToApply = mergestatus.NothingToApply
	BeforeMerge    = "no apply before the merge"
)

// PlanView adds the statuses to a plan's note.
func PlanView(at place, policy guards.Policy, plan hosting.Plan, in note.Input) View {
	state, description := note.StatusOf(in, policy.Env.BlockMerge)
	if policy.Env.BlockMerge && state == note.Pending && len(policy.Refuse) > 0 {
		description = note.WithHint(description, mergestatus.UnenforcedHint)
	}
	apply := BeforeMerge
	if in.Report.Status == report.Nothing {
		apply = NothingToApply
	}
	return View{At: at, Note: in, Policy: policy, Plan: plan, Statuses: []Status{{project.StagePlan, state, description}, {project.StageApply, note.Success, apply}}}
}

// WithReplanHint says in the status of a failed plan how to plan again.
func (v View) WithReplanHint(change engine.Change) View {
	if v.Note.Report.Status == report.PlanFailed {
		v.Statuses[0].Description = note.WithHint(v.Statuses[0].Description, "push, or comment `"+PlanLine(change)+"`")
	}
	return v
}

// PlanLine is the comment that plans again. For a fork, it names the head that someone has read.
func PlanLine(change engine.Change) string {
	if change.Fork {
		return "chant plan " + change.Head
	}
	return "chant plan"
}

// approvable reports whether the view shows an open pull request's plan.
func (v View) approvable() bool {
	return v.Note.Progress == "" && v.Plan.Report.Status == report.Planned
}

// ReviewKey identifies what a review would approve now, "" for nothing.
func (v View) ReviewKey() string {
	if !v.approvable() || !v.Policy.Env.ReviewApproves() {
		return ""
	}
	return hosting.PostHash(v.Plan.Head, v.Note.BaseBranch, v.Plan.Report.Digest.Hex(), v.Plan.Shown.Hash())
}

// IsCoveredBy reports whether an earlier plan of the head showed all that the view's plan does.
func (v View) IsCoveredBy(earlier hosting.Plan) bool {
	if earlier.Document == nil || v.Plan.Document == nil {
		return false
	}
	now := story.Reviewed{Side: v.Plan.Shown.Side(v.Plan.Document), Nothing: planning.OriginOf(v.Plan.Shown).Nothing, Includes: v.Note.Report.Approval.Includes}
	now.Inherited = v.Note.Story.Inherited
	now.Below = v.Included
	return now.IsCoveredBy(earlier.Shown.Side(earlier.Document))
}

// CombinedPlace names the status that sums up a project's environments.
func CombinedPlace(at repository.StatusPlace) repository.StatusPlace {
	return repository.StatusPlace{Project: at.Project}
}
