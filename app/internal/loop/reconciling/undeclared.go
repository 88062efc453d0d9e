package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// showOutside handles a pull request into a branch without a declaration. It withdraws the plans and statuses from when
// there was one, and otherwise sets only a status that the merge requires.
func (r *Reconciler) showOutside(ctx context.Context, client *repository.Client, change engine.Change, plans []hosting.Plan) error {
	states, err := pullview.StatesFact(change.Number).Load(ctx, r.Facts, client.Repo)
	if err != nil {
		return err
	}
	description := note.Description("not planned: no chant.workspace.json on " + change.BaseBranch)
	var views, outdated []pullview.View
	for _, state := range states {
		if !state.Former && state.BaseBranch == change.BaseBranch {
			views = append(views, pullview.ProgressView(pullview.PlaceOf(state), project.StagePlan, note.Success, description))
		}
	}
	for _, plan := range plans {
		outdated = append(outdated, pullview.View{At: place{Env: project.Env{Name: plan.Env}, Project: plan.Project}, Plan: plan})
	}
	err = errors.Join(r.write().Show(ctx, client, change, views, nil), r.write().RetirePlans(ctx, client.Repo, change.Number, outdated))
	if err != nil || len(views) > 0 {
		return err
	}
	return r.passIfRequired(ctx, client, change, description)
}

func (r *Reconciler) passIfRequired(ctx context.Context, client *repository.Client, change engine.Change, description string) error {
	protection, ok := client.Forge.(forges.RequiredStatuses)
	if !ok {
		return nil
	}
	name := place{}.Context(project.StagePlan)
	required, err := protection.RequiresStatus(ctx, client.Repo, change.BaseBranch, name)
	if _, forbidden := errors.AsType[*forges.Forbidden](err); forbidden {
		return nil
	}
	if !required {
		return err
	}
	return r.write().ClaimStatuses(ctx, client, change, []string{name}, map[string]publish.Claim{name: {State: note.Success, Description: description, Declined: true}})
}

// queueOutsideChant reports whether neither the default branch nor a merge queue's commit has a declaration.
// In doubt it is false, because the queue may wait for the statuses.
func queueOutsideChant(ctx context.Context, client *repository.Client, tip, sha string) bool {
	if declared, err := repository.Declared(ctx, client.Clone, tip); declared || err != nil {
		return false
	}
	declared, err := repository.DeclaredOnForge(ctx, client.Forge, client.Repo, sha)
	return err == nil && !declared
}
