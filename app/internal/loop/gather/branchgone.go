package gather

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// goneBranch returns the branch that the default branch's declaration deploys, if that no longer exists, and its
// environments and projects. It returns none for a branch that has an environment of its own.
func (r Reader) goneBranch(ctx context.Context, client *repository.Client, b repository.Bound, branch string) (string, []place, error) {
	if len(b.EnvsOf(branch, r.DefaultEnv)) > 0 {
		return "", nil, nil
	}
	var gone string
	for _, env := range b.Envs(r.DefaultEnv) {
		if _, err := client.TipOf(ctx, env.Branch); !errors.Is(err, repository.ErrGone) {
			return "", nil, err
		}
		gone = env.Branch
	}
	if current, err := defaultBranch(ctx, client); err != nil || current != branch {
		return "", nil, err
	}
	return gone, b.Places(gone, r.DefaultEnv), nil
}

// defaultBranch asks the forge, because the client learns of a rename only at the next sweep.
func defaultBranch(ctx context.Context, client *repository.Client) (string, error) {
	_, info, err := client.Forge.Repository(ctx, client.Repo)
	return info.DefaultBranch, err
}

func branchGoneWait(gone, branch, file string) mergestatus.Wait {
	return mergestatus.Wait{
		Reason: mergestatus.ReasonDeclaration, Failure: true,
		Description: file + " deploys the branch " + gone + ", which no longer exists; change it to " + branch,
		Details: "Nothing is planned or applied, because " + note.Inline(file) + " deploys the branch " + note.Inline(gone) + ", which no longer exists. " +
			"If it was renamed, merge a pull request that changes the name to " + note.Inline(branch) + " there. This change is planned after that.\n",
	}
}

// BranchGoneViews says that the declared branch is gone, or returns none. The pull request that corrects it can merge.
func (r Reader) BranchGoneViews(ctx context.Context, client *repository.Client, change engine.Change, b repository.Bound) (views []pullview.View, _ error) {
	gone, places, err := r.goneBranch(ctx, client, b, change.BaseBranch)
	if err != nil || gone == "" {
		return nil, err
	}
	corrects, err := r.deploysBase(ctx, client, change)
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		v := pullview.WaitView(at, branchGoneWait(gone, change.BaseBranch, b.File))
		if change.State == engine.Open {
			v.Statuses[0].Stage = project.StagePlan
			v.Note.Report.Stage = project.StagePlan
			if corrects {
				v = pullview.ProgressView(at, project.StagePlan, note.Success, note.Description("replaces the branch "+gone+", which no longer exists; its changes are planned after the merge"))
			}
			v = v.WithApply(pullview.BeforeMerge)
		}
		v.MustNote = true
		views = append(views, v)
	}
	return views, nil
}

// deploysBase reports whether the head of an open pull request declares an environment for its base branch.
func (r Reader) deploysBase(ctx context.Context, client *repository.Client, change engine.Change) (bool, error) {
	if change.State != engine.Open {
		return false, nil
	}
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return false, err
	}
	d, err := client.Declaration(ctx, change.Head)
	if repository.ForUser(err) != nil {
		return false, nil //nolint:nilerr // an invalid declaration corrects nothing
	}
	return err == nil && len(d.EnvsOf(change.BaseBranch, r.DefaultEnv)) > 0 && (d.Green == nil || d.Green.Branch == change.BaseBranch), err
}

// FollowRename returns the tip of a merged pull request's base branch. If that is gone and the default branch
// has the merge, it was renamed, and change gets the new name.
func FollowRename(ctx context.Context, client *repository.Client, change *engine.Change) (string, error) {
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if !errors.Is(err, repository.ErrGone) {
		return tip, err
	}
	branch, err := defaultBranch(ctx, client)
	if err != nil {
		return "", err
	}
	tip, err = client.TipOf(ctx, branch)
	if err != nil {
		return "", err
	}
	b, boundErr := client.Bound(ctx, tip)
	_, line, err := client.History(ctx, branch)
	if err := errors.Join(boundErr, err); err != nil {
		return "", err
	}
	hasMerge := repository.IndexOf(line, change.MergeCommit) >= 0
	// Until the declaration has the new name, no record guides the mainline, and a fast-forward can make it skip the merge.
	if !hasMerge && b.HasEnvs() && declaresBranch(b, change.BaseBranch) {
		hasMerge, err = hasCommit(ctx, client, tip, change.MergeCommit)
	}
	if !hasMerge || !b.HasEnvs() {
		return "", cmp.Or(err, repository.ErrGone)
	}
	change.BaseBranch = branch
	return tip, nil
}

// hasCommit reports whether a commit is an ancestor of tip. The clone may lack one whose branch was deleted.
func hasCommit(ctx context.Context, client *repository.Client, tip, commit string) (bool, error) {
	if _, err := client.Clone.Resolve(ctx, commit); errors.Is(err, git.ErrUnknownRevision) {
		return false, nil
	}
	return client.Clone.IsAncestor(ctx, commit, tip)
}

func declaresBranch(b repository.Bound, branch string) bool {
	return slices.ContainsFunc(b.Envs(""), func(env project.Env) bool { return env.Branch == branch })
}
