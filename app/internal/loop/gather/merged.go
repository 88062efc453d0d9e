package gather

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
)

// MergedViews derives the state of a merged pull request. With an error, it returns the views that it could derive.
func (r Reader) MergedViews(ctx context.Context, client *repository.Client, change engine.Change, tip string) (views []pullview.View, err error) {
	b, err := client.BoundAt(ctx, tip)
	if problem := repository.ForUser(err); problem != nil {
		return r.invalidViews(ctx, client.Repo, change.Number, problem)
	} else if err != nil {
		return nil, err
	}
	if views, err := r.BranchGoneViews(ctx, client, change, b); err != nil || len(views) > 0 {
		return views, err
	}
	places := b.Places(change.BaseBranch, r.DefaultEnv)
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return pullview.LedgerViews(places, err), err
	}
	change.MergeCommit, err = repository.MergeCommit(ctx, client, change)
	if err != nil {
		return nil, err
	}
	facts := branchFacts{Reader: r, client: client, snap: snap, declaration: b.Declaration, places: places}
	for _, at := range places {
		err = errors.Join(err, facts.add(ctx, change, at))
	}
	declared, _ := client.Declaration(ctx, change.MergeCommit) // nil if it is invalid or not fetched
	for _, m := range facts.merges {
		m.facts.Predates = declared != nil && !guards.Declares(declared, m.policy)
	}
	for i, entry := range facts.board().Merges {
		m := facts.merges[i]
		v, viewErr := m.view(ctx, entry.Standing)
		if viewErr != nil {
			err = errors.Join(err, viewErr)
			continue
		}
		r.addAbsent(ctx, client, &v.Note)
		v.Predates = m.facts.Predates
		views = append(views, v)
	}
	if err != nil {
		return views, err
	}
	deleted, err := r.deletedViews(ctx, client, snap, change, views)
	return append(views, deleted...), err
}

// invalidViews reports an invalid declaration in the environments and projects that the pull request had.
func (r Reader) invalidViews(ctx context.Context, repo engine.Repo, number int, problem error) ([]pullview.View, error) {
	if errors.Is(problem, project.ErrNoDeclaration) {
		return nil, nil
	}
	states, err := pullview.StatesFact(number).Load(ctx, r.Facts, repo)
	var places []place
	for _, state := range states {
		if !state.Former {
			places = append(places, pullview.PlaceOf(state))
		}
	}
	if len(places) == 0 {
		places = repository.Undeclared().Places("", r.DefaultEnv)
	}
	return pullview.WaitViews(places, mergestatus.Wait{Reason: mergestatus.ReasonDeclaration, Failure: true, Description: InvalidDescription(problem)}), err
}

// InvalidDescription is the status of a branch whose declaration is invalid.
func InvalidDescription(problem error) string {
	return note.Description("nothing is applied: " + problem.Error())
}

// view puts the merge's state at the top of the note that shows its run or plan.
func (m *merge) view(ctx context.Context, s mergestatus.Standing) (pullview.View, error) {
	v := m.sources[s.Source]
	if s.Source == mergestatus.FromPlanning {
		v.Note.LogURL = m.LogURL(steplog.OfApply(m.client.Repo, m.at.Env.Name, m.at.Project, s.Commit))
	}
	v = v.WithStanding(m.at, s)
	v.Commit = m.change.MergeCommit
	v.Acts = m.acts(v.Note.Story.Credits)
	v.KeepNote = m.at.Env.MergeApproves && m.facts.Progress.RecordDue
	v.Unlinked = !m.ByJob(m.at) && recording.RecordedAsDirect(m.snap, m.at, m.change.MergeCommit)
	// The pull request's plan stays in the note until a run has tried it.
	if v.RunID != 0 || m.facts.Progress.ByJob || s.Reported || len(v.Note.Story.Settled) > 0 || m.facts.TopLayer() != 0 {
		return v, nil
	}
	return m.addPlan(ctx, v)
}

// acts returns what people have done to the merge's roots. It skips a record that cannot be read, because the note must not
// fail for the sake of its timeline.
func (m *merge) acts(credits credit.Roots) []credit.Act {
	if m.Job != nil || len(credits) == 0 {
		return nil
	}
	env, _ := repository.ReadHolds(m.snap, m.prefix(), m.at.Env.Name)
	var lines []gate.Record
	for _, op := range append(credits.LaterOps(), project.OpPull(m.change.Number, m.at.Project)) {
		own, _ := guards.GateLines(m.snap, m.prefix(), op)
		lines = append(lines, own...)
	}
	elsewhere := func(line gate.Record) bool { return line.Environment != "" && line.Environment != m.at.Env.Name }
	return credits.Acts(m.change.MergedAt, env.Holds.Acts, slices.DeleteFunc(lines, elsewhere))
}

func (m *merge) addPlan(ctx context.Context, v pullview.View) (pullview.View, error) {
	plans, err := m.Store.Planned(ctx, m.client.Repo, m.change.Number, m.change.Head, m.change.BaseBranch)
	plan, found := hosting.PlanAt(plans, m.at)
	if err != nil || !found {
		return v, err
	}
	in, err := m.approvalNote(ctx, m.client, m.change, m.policy, m.snap, plan)
	if merged := m.facts.Record; merged != nil && merged.Own != nil {
		in.Story.Inherited = mergestatus.InheritedParts(lineage.NotIn(*merged, plan.Document))
	}
	in.Report.Approval.Includes = nil                             // a merged note cannot approve other merges
	in.ApplyOnMerge = in.ApplyOnMerge || v.Standing.State.Final() // a finished merge needs no advice to promote
	return v.WithPlan(plan, in), err
}
