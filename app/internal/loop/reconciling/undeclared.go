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
func (r *Reconciler) outsideChant(ctx context.Context, client *repository.Client, change engine.Change, tip string) (bool, error) {
	if declared, err := repository.Declared(ctx, client.Clone, tip); declared || err != nil {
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

// outsideViews is empty, unless the pull request could not be merged without a status.
func (r *Reconciler) outsideViews(ctx context.Context, client *repository.Client, change engine.Change) ([]view, error) {
	rules, ok := client.Forge.(statusRules)
	if !ok {
		return nil, nil
	}
	at := place{Env: project.Env{Name: r.DefaultEnv}}
	required, err := rules.RequiresStatus(ctx, client.Repo, change.BaseBranch, at.Context(project.StagePlan))
	if _, forbidden := errors.AsType[*forges.Forbidden](err); forbidden {
		return nil, nil
	}
	if !required {
		return nil, err
	}
	return []view{progressView(at, project.StagePlan, note.Success, note.Description("not planned: no chant.workspace.json on "+change.BaseBranch))}, nil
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
