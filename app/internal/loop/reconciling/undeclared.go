package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// outsideChant reports whether no declaration concerns a pull request: its base branch has none, the default
// branch does not deploy that branch, and it adds none. A fork cannot add one, because it would not be planned.
func (r *Reconciler) outsideChant(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (bool, error) {
	if base.Commit != "" {
		return false, nil
	}
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return false, unlessGone(err)
	}
	if invalid, err := repository.Declared(ctx, client.Clone, tip); invalid || err != nil {
		return false, err
	}
	main, _, err := client.BoundNow(ctx, client.DefaultBranch)
	if unlessGone(err) != nil {
		return false, err
	}
	if err == nil && main.Commit != "" && len(main.EnvsOf(change.BaseBranch, r.DefaultEnv)) > 0 {
		return false, nil
	}
	if change.Fork {
		return true, nil
	}
	adds, err := addsDeclaration(ctx, client, change, tip)
	return !adds, err
}

// addsDeclaration is false for a head that only has the declaration that its base branch has since removed.
func addsDeclaration(ctx context.Context, client *repository.Client, change engine.Change, tip string) (bool, error) {
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return false, err
	}
	if declared, err := repository.Declared(ctx, client.Clone, change.Head); !declared {
		return false, err
	}
	base, err := client.Clone.MergeBase(ctx, tip, change.Head)
	if err != nil {
		return true, nil //nolint:nilerr // the plan reports it
	}
	inherited, err := repository.Declared(ctx, client.Clone, base)
	return !inherited, err
}

// statusRules is a forge on which onboarding makes the plan's status required before the declaration is merged.
type statusRules interface {
	RequiresStatus(ctx context.Context, repo engine.Repo, branch, status string) (bool, error)
}

// showOutside withdraws the plans and statuses that a pull request got while there was a declaration.
// Otherwise it posts only a status without which the pull request could not be merged.
func (r *Reconciler) showOutside(ctx context.Context, client *repository.Client, change engine.Change, plans []Plan) error {
	states, err := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		return err
	}
	description := note.Description("not planned: no chant.workspace.json on " + change.BaseBranch)
	var views, outdated []view
	for _, state := range states {
		if !state.Former && state.BaseBranch == change.BaseBranch {
			views = append(views, progressView(state.place(), project.StagePlan, note.Success, description))
		}
	}
	for _, plan := range plans {
		outdated = append(outdated, view{at: place{Env: project.Env{Name: plan.Env}, Member: plan.Member}, plan: plan})
	}
	err = errors.Join(r.show(ctx, client, change, views, nil), r.retirePlans(ctx, client.Repo, change.Number, outdated))
	if err != nil || len(views) > 0 {
		return err
	}
	return r.passIfRequired(ctx, client, change, description)
}

func (r *Reconciler) passIfRequired(ctx context.Context, client *repository.Client, change engine.Change, description string) error {
	rules, ok := client.Forge.(statusRules)
	if !ok {
		return nil
	}
	name := place{}.Context(project.StagePlan)
	required, err := rules.RequiresStatus(ctx, client.Repo, change.BaseBranch, name)
	if _, forbidden := errors.AsType[*forges.Forbidden](err); forbidden {
		return nil
	}
	if !required {
		return err
	}
	return r.claimStatuses(ctx, client, change, []string{name}, map[string]claim{name: {State: note.Success, Description: description, Declined: true}})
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

// isOnboarding reports whether chant opened a pull request to add the declaration. Only writers can push to its branch.
func isOnboarding(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (bool, error) {
	if base.Commit != "" || change.Fork || change.Draft {
		return false, nil
	}
	self, err := client.Forge.Self(ctx)
	return err == nil && self.ID != 0 && self.ID == change.Author.ID, err
}
