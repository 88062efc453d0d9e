package planning

import (
	"context"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// Untouched reports whether merging a pull request into baseTip selects no component in any
// environment or project, and changes no declaration. It is false for a fork, a conflict, and a
// base branch that cannot be planned. It runs no planner.
//
// Only baseTip is checked out, so the pull request's submodules and LFS files are not fetched
// either. That is enough: a root can gain an input only by a change to one that it already has, and
// a new root has a path that a root rule matches, or a backend.
func Untouched(ctx context.Context, st *stage.Stage, client *repository.Client, change engine.Change, baseTip string) (bool, error) {
	if change.Fork {
		return false, nil
	}
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return false, err
	}
	merged, _, conflicts, err := client.Clone.MergeResult(ctx, baseTip, change.Head)
	if err != nil || len(conflicts) > 0 {
		return false, err
	}
	in := PlanInput{Client: client, Base: baseTip, Head: merged, RunDir: filepath.Join(st.Dir, "untouched-"+st.NewID())}
	defer func() { _ = git.RemoveWorktree(in.RunDir) }()
	untouched, err := in.selectsNothing(ctx, st, change.BaseBranch)
	if repository.ForUser(err) != nil {
		return false, nil // the full plan reports the problem
	}
	return untouched, err
}

func (in PlanInput) selectsNothing(ctx context.Context, st *stage.Stage, branch string) (bool, error) {
	files, err := in.Client.Clone.ChangedFiles(ctx, in.Base, in.Head)
	if err != nil {
		return false, err
	}
	d, err := in.Client.Declaration(ctx, in.Base)
	if err != nil {
		return false, err
	}
	var release func()
	in.Checkout, release, err = repository.Borrow(ctx, in.Client, in.Base, filepath.Join(in.RunDir, "tree"))
	if err != nil {
		return false, err
	}
	defer release()
	places := PullInput{}.wanted(d.EnvsOf(branch, st.DefaultEnv), in.Checkout.Workspace.Projects)
	for _, at := range places {
		p := guards.PolicyOf(d, at.env)
		in.Project = at.project
		in.Env = p.Env
		in.Envs = p.Envs
		in.Paths = p.Paths
		s, err := NewSession(ctx, st, in, nil)
		if err != nil {
			return false, err
		}
		if changed, err := s.Scope.HasDeclarationAmong(files); err != nil || changed || s.in.selector().MayAddRoot(ctx, files) {
			return false, err
		}
		selection, _, err := s.in.selector().Select(ctx)
		if err != nil || len(selection.Order())+len(selection.Unclaimed) > 0 {
			return false, err
		}
	}
	return len(places) > 0, nil
}
