package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// mergedViews derives the state of a merged pull request. With an error, it returns the views that it could derive.
func (r *Reconciler) mergedViews(ctx context.Context, client *repository.Client, change engine.Change, tip string) (views []view, err error) {
	b, err := client.BoundAt(ctx, tip)
	if problem := failure.ForUser(err); problem != nil {
		return r.invalidViews(ctx, client.Repo, change.Number, problem)
	} else if err != nil {
		return nil, err
	}
	if views, err := r.branchGoneViews(ctx, client, change, b); err != nil || len(views) > 0 {
		return views, err
	}
	places := b.Places(change.BaseBranch, r.DefaultEnv)
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return ledgerViews(places, err), err
	}
	change.MergeCommit, err = repository.MergeCommit(ctx, client, change)
	if err != nil {
		return nil, err
	}
	facts := branchFacts{Reconciler: r, client: client, snap: snap, declaration: b.Declaration, places: places}
	for _, at := range places {
		err = errors.Join(err, facts.add(ctx, change, at))
	}
	declared, _ := client.Declaration(ctx, change.MergeCommit) // nil if it is invalid or not fetched
	for i, entry := range facts.board().Merges {
		m := facts.merges[i]
		v, viewErr := m.view(ctx, entry.Standing)
		if viewErr != nil {
			err = errors.Join(err, viewErr)
			continue
		}
		v.predates = declared != nil && !gating.Declares(declared, m.policy)
		views = append(views, v)
	}
	if err != nil {
		return views, err
	}
	deleted, err := r.deletedViews(ctx, client, snap, change, views)
	return append(views, deleted...), err
}

// invalidViews reports an invalid declaration in the places that the pull request had.
func (r *Reconciler) invalidViews(ctx context.Context, repo engine.Repo, number int, problem error) ([]view, error) {
	if errors.Is(problem, project.ErrNoDeclaration) {
		return nil, nil
	}
	states, err := PullStates(ctx, r.Poster.Posts, repo, number)
	var places []place
	for _, state := range states {
		if !state.Former {
			places = append(places, state.place())
		}
	}
	if len(places) == 0 {
		places = repository.Undeclared().Places("", r.DefaultEnv)
	}
	return waitViews(places, waiting.Wait{Reason: waiting.Declaration, Failure: true, Description: invalidDescription(problem)}), err
}

func invalidDescription(problem error) string {
	return note.Description("nothing is applied: " + problem.Error())
}

// view renders the merge's standing above the facts that it comes from.
func (m *merge) view(ctx context.Context, s standing.Standing) (view, error) {
	v := m.sources[s.Source]
	if s.Source == standing.FromPlanning {
		v.note.LogURL = m.logURL(steplog.OfApply(m.client.Repo, m.at.Env.Name, m.at.Member, s.Commit))
	}
	v = v.withStanding(m.at, s)
	v.commit = m.change.MergeCommit
	v.keepNote = m.at.Env.MergeApproves && m.facts.Progress.RecordDue
	v.unlinked = !m.byJob(m.at) && recording.RecordedAsDirect(m.snap, m.at, m.change.MergeCommit)
	// The pull request's plan stays in the note until a run has tried it.
	if v.runID != 0 || m.facts.Progress.ByJob || s.Reported || len(v.note.Story.Settled) > 0 || m.facts.TopLayer() != 0 {
		return v, nil
	}
	return m.addPlan(ctx, v)
}

func (m *merge) addPlan(ctx context.Context, v view) (view, error) {
	plans, err := m.Store.Planned(ctx, m.client.Repo, m.change.Number, m.change.Head, m.change.BaseBranch)
	plan, found := planAt(plans, m.at)
	if err != nil || !found {
		return v, err
	}
	in, err := m.approvalNote(ctx, m.client, m.change, m.policy, m.snap, plan)
	if merged := m.facts.Record; merged != nil && merged.Own != nil {
		in.Story.Inherited = inheritedParts(story.NotIn(*merged, plan.Document))
	}
	in.Report.Approval.Includes = nil                             // nothing here approves them
	in.ApplyOnMerge = in.ApplyOnMerge || v.standing.State.Final() // otherwise the note advises a promote
	return v.withPlan(plan, in), err
}
