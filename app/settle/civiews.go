package settle

import (
	"cmp"
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// jobViews derives the state of an open pull request where CI plans it. The plan job sets the
// plan's status, and only when it ends, so a job that dies leaves none pending.
func (s *Settler) jobViews(ctx context.Context, site *usecase.Site, change engine.Change, baseTip string) ([]view, error) {
	base, err := site.Bound(ctx, baseTip)
	if err != nil {
		return nil, err
	}
	var views []view
	for _, at := range inCI(base.Places(change.BaseBranch, s.DefaultEnv)) {
		problem, err := whyNoPlanJob(ctx, site, change, baseTip, at)
		if err != nil {
			return views, err
		}
		v := progressView(at, project.StagePlan, note.Failure, cmp.Or(problem, "a CI job plans this environment; see its note and log"))
		if problem == "" {
			v.statuses = nil
		}
		v.statuses = append(v.statuses, status{project.StageApply, note.Success, beforeMerge(v.note.Report)})
		views = append(views, v)
	}
	return views, nil
}

// whyNoPlanJob says why no job will report a plan, unless one has.
func whyNoPlanJob(ctx context.Context, site *usecase.Site, change engine.Change, baseTip string, at usecase.StatusPlace) (string, error) {
	_, missing, err := workflowFile(ctx, site, baseTip, pipelineName(at))
	if err != nil || !missing && !change.Fork {
		return "", err
	}
	problem := "a fork's CI job cannot report a plan: push the change to a branch of this repository"
	if missing {
		problem = noWorkflow(at)
	}
	left, err := site.Forge.Status(ctx, site.Repo, change.Head, note.Context(at.Context(project.StagePlan)))
	if refusedBy(err) || left.Description == problem {
		return problem, nil
	}
	return "", err
}

func ciMergedTarget(number int) string { return fmt.Sprintf("ci-merged:%d", number) }

// deriveInCI is derive where CI applies. It does not wait for the record job, which may
// have died: the apply job records what is missing.
func (m merged) deriveInCI(ctx context.Context) (view, error) {
	if !m.at.Env.ApplyOnMerge {
		return m.progress(true, note.Success, "a CI job records the merge; this environment does not apply on merge"), nil
	}
	if v, err := m.appliedInCI(ctx); err != nil || v.done {
		return v, err
	}
	// Stored before the run is read, so that no change of the run is missed.
	if err := savePost(ctx, m.Poster.Posts, m.site.Repo, ciMergedTarget(m.change.Number), true); err != nil {
		return view{}, err
	}
	run, err := loadPost[ciRun](ctx, m.Poster.Posts, m.site.Repo, ciRunTarget(m.at))
	if err != nil {
		return view{}, err
	}
	if included, err := m.includedIn(ctx, run.Cause.Commit); err != nil || included {
		v := m.progress(false, run.State, run.Description)
		v.note.RunURL = run.URL
		return v, err
	}
	state, description, err := m.awaiting(ctx)
	return m.progress(false, state, description), err
}

// appliedInCI returns a view that is done if the ledger's last apply is not older than the merge.
func (m merged) appliedInCI(ctx context.Context) (view, error) {
	last, err := recording.LastApplied(m.snap, m.at.Member, m.at.Env.Name)
	if err != nil || last == nil {
		return view{}, err
	}
	if included, err := m.includedIn(ctx, last.Commit); err != nil || !included {
		return view{}, err
	}
	applied, err := m.site.AppliedWith(ctx, m.snap, m.change.BaseBranch, m.at.Member, m.at.Env.Name, m.change.MergeCommit)
	if applied == nil {
		return m.progress(true, note.Success, "not applied: the merge is outside the recorded history"), err
	}
	return m.progress(true, note.Success, "applied with "+project.Short(applied.Commit)), err
}

func (m merged) includedIn(ctx context.Context, commit string) (bool, error) {
	_, line, err := m.site.History(ctx, m.change.BaseBranch)
	return commit != "" && (commit == m.change.MergeCommit || repository.Older(line, m.change.MergeCommit, commit)), err
}
