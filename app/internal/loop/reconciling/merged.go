package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// mergedPull shows what became of a merged pull request.
func (r *Reconciler) mergedPull(ctx context.Context, client *repository.Client, change engine.Change) (open bool, err error) {
	tip, err := followRename(ctx, client, &change)
	if errors.Is(err, repository.ErrGone) {
		return false, r.saveWaits(ctx, client, change, nil, true)
	}
	var views []view
	if err == nil {
		views, err = r.mergedViews(ctx, client, change, tip)
	}
	before, statesErr := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		err = errors.Join(err, r.showMerged(ctx, client, change, views, before))
	}
	for i, v := range views {
		if hasEnded(v, before) {
			views[i].frozen, views[i].done = true, true
		}
	}
	incomplete := errors.Join(err, statesErr)
	err = errors.Join(r.endPlanning(ctx, client, change, before), r.show(ctx, client, change, views, incomplete), r.saveWaits(ctx, client, change, views, incomplete == nil))
	if err == nil {
		err = errors.Join(r.showFormerNames(ctx, client, change, views, before), r.showLanded(ctx, client, change, views))
	}
	for _, v := range views {
		if v.unlinked {
			err = errors.Join(err, r.queueRecords(ctx, client.Repo, change.BaseBranch, tip, v.at.Env.Name))
		}
	}
	err = errors.Join(err, r.takeLateReviews(ctx, client, change, tip, views))
	if err != nil {
		return true, err
	}
	again := r.resolveShown(ctx, client, change, views)
	if !slices.ContainsFunc(views, func(v view) bool { return !v.done }) {
		return again, nil
	}
	return true, r.raise(ctx, client.Repo, BranchOf(change.BaseBranch))
}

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
	var errs []error
	merged, _ := client.Declaration(ctx, change.MergeCommit) // nil if it is invalid or not fetched
	for _, at := range places {
		m := &merge{Reconciler: r, client: client, change: change, policy: gating.PolicyOf(b.Declaration, at.Env), at: at, snap: snap}
		v, err := m.view(ctx)
		if err == nil && v.wait.Reason == waiting.Unknown { // an apply may have started between two reads
			m = &merge{Reconciler: r, client: client, change: change, policy: m.policy, at: at, snap: snap}
			v, err = m.view(ctx)
		}
		v.predates = merged != nil && !gating.Declares(merged, m.policy)
		v.keepNote = at.Env.MergeApproves && m.facts.RecordDue
		v.unlinked = !r.byJob(at) && recording.RecordedAsDirect(snap, at, change.MergeCommit)
		if errs = append(errs, err); err == nil {
			views = append(views, v)
		}
	}
	if err := errors.Join(errs...); err != nil {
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

// merge is a merged pull request in one place.
type merge struct {
	*Reconciler

	client *repository.Client
	change engine.Change
	policy gating.Policy
	at     place
	snap   *ledger.Snapshot

	// The other fields are the facts, and the details that their states show.
	facts    reconcile.Merge
	record   *record.Merge
	applied  *record.Apply
	run      Run
	job      dispatched
	starting string        // commit
	block    *waiting.Wait // nil until it is read
}

// view is the merge's state with its plan, and with what blocks it. A failed check or a
// rejected push replaces any pending state.
func (m *merge) view(ctx context.Context) (view, error) {
	if v, shared, err := m.sharedView(); shared || err != nil {
		return v, err
	}
	read := m.readStored
	if m.facts = (reconcile.Merge{ApplyOnMerge: m.at.Env.ApplyOnMerge || m.Job != nil, ByJob: m.byJob(m.at)}); m.facts.ByJob {
		read = m.readJob
	}
	if err := read(ctx); err != nil {
		return view{}, err
	}
	v, displaced, err := m.displacedView(ctx)
	if err == nil && !displaced {
		v, err = m.render(ctx)
	}
	if err == nil {
		v, err = withLeftOut(ctx, m.client, v, m.record)
	}
	if err == nil && v.runID == 0 && !m.facts.ByJob && v.note.Progress != "" {
		v, err = m.addPlan(ctx, v)
	}
	if err == nil && !v.done && !displaced {
		v, err = m.withObstacles(ctx, v)
	}
	if err != nil {
		return v, err
	}
	return m.withEarlierSteps(ctx, v)
}

// withObstacles replaces a pending state by a failed check, a rejected push, or the trouble of the job that it waits for.
func (m *merge) withObstacles(ctx context.Context, v view) (view, error) {
	b, err := m.blocked(ctx)
	if err != nil {
		return v, err
	}
	if b.Reason != "" && (m.facts.ApplyOnMerge || b.Failure) {
		v.note.Blocked = b.Details
	}
	held, err := m.heldUnread(ctx, m.client, m.at)
	idle, only, idleErr := m.withoutWorker(ctx, v.reason())
	v.note.Blocked += held.Details + idle.Details
	switch err = errors.Join(err, idleErr); {
	case err != nil || v.statuses[0].state != note.Pending:
		return v, err
	case b.Failure:
		return v.withWait(b), nil
	case held.Reason != "" && v.note.Progress != "": // a gate keeps its approve line
		return v.withWait(held), nil
	case only:
		return v.withWait(idle), nil
	}
	trouble, err := m.jobTrouble(ctx, v.reason())
	if trouble.Reason != "" {
		v = v.withWait(trouble)
	}
	return v, err
}

// sharedView points a lower layer of a stack that landed as one commit to the top layer, whose approval decides.
func (m *merge) sharedView() (v view, shared bool, err error) {
	if m.change.Layer == 0 {
		return v, false, nil
	}
	if err := m.readRecord(); err != nil || m.record == nil || m.record.PR == nil || *m.record.PR == m.change.Number {
		return v, false, err
	}
	v = progressView(m.at, project.StageApply, note.Success, fmt.Sprintf("merged as part of #%d, which has the approval and the apply", *m.record.PR))
	v.done = true
	return v, true, nil
}

// readStored reads only the facts that can still change the state, because the later ones cost API calls.
func (m *merge) readStored(ctx context.Context) (err error) {
	env, commit := m.at.Env.Name, m.change.MergeCommit
	if m.record, err = repository.ReadMerge(m.snap, project.LedgerPrefix(m.at.Member), env, commit); err != nil {
		return err
	} else if m.record == nil {
		m.facts.RecordDue, err = m.recordDue(ctx)
		return err
	}
	m.facts.Record = report.Status(m.record.Status)
	if state := m.facts.State(); state == reconcile.NothingToApply || state == reconcile.RecordedOnly {
		return nil
	}
	// A run that is in progress or applied describes the merge best.
	m.run, m.facts.Run, err = m.Store.RunCarrying(ctx, m.client.Repo, env, m.at.Member, commit)
	if m.facts.Run = m.facts.Run && !applying.AppliedEarlier(m.run.Apply, commit); err != nil || m.facts.Run && !m.run.CanRetry() {
		return err
	}
	if err := m.readApplied(ctx); err != nil || m.facts.State() != reconcile.Waiting && (m.facts.Applied || !m.run.stopped()) {
		return err
	}
	if green, err := m.client.GreenSince(ctx, m.change.BaseBranch, commit); err != nil || !green {
		return err
	}
	m.starting, m.facts.Starting, err = m.applyDue(ctx, m.client, m.at) // a run is stored only once it has planned
	return err
}

// recordDue reports whether a merge without a record is newer than the recorded commits. Until it is recorded,
// a later fast-forward can hide it from the mainline.
func (m *merge) recordDue(ctx context.Context) (bool, error) {
	due, err := unrecorded(ctx, m.client, m.change.BaseBranch, m.at.Env)
	_, unfetched := m.client.Clone.Resolve(ctx, m.change.MergeCommit+"^{commit}")
	if err != nil || unfetched != nil || len(due) == 0 {
		return unfetched != nil, err
	}
	older, err := m.client.Clone.IsAncestor(ctx, m.change.MergeCommit, due[0].Parent)
	return !older, err
}

func (m *merge) readApplied(ctx context.Context) (err error) {
	m.applied, err = m.client.AppliedWith(ctx, m.snap, m.change.BaseBranch, m.at.Member, m.at.Env.Name, m.change.MergeCommit)
	m.facts.Applied = m.applied != nil
	return err
}

func (m *merge) readJob(ctx context.Context) error {
	if !m.facts.ApplyOnMerge {
		return nil
	}
	last, lastErr := recording.LastApplied(m.snap, m.at.Member, m.at.Env.Name)
	line, err := mainlineAt(m.client, m.snap, m.at).Of(ctx, m.change.BaseBranch)
	reaches := func(commit string) bool {
		return commit == m.change.MergeCommit || commit != "" && repository.Older(line, m.change.MergeCommit, commit)
	}
	if err := errors.Join(lastErr, err); err != nil {
		return err
	}
	m.facts.Passed = last != nil && reaches(last.Commit)
	if err := m.readApplied(ctx); err != nil || m.facts.Passed || m.facts.Applied { // by root, it may be applied without the rest
		return err
	}
	// Stored before the job is read, so that no change of the job is missed.
	if err := posting.Save(ctx, m.Poster.Posts, m.client.Repo, mergedTarget(m.change.Number), true); err != nil {
		return err
	}
	if m.job, err = posting.Load[dispatched](ctx, m.Poster.Posts, m.client.Repo, dispatchTarget(m.at)); err == nil && m.Job != nil {
		var t applying.Target
		if t, err = m.greenTarget(ctx, m.client, m.at); t.Commit != "" {
			m.job.Cause.Commit = t.Commit
			m.job.Description, err = postedStatus(ctx, m.client, t.Commit, m.at, project.StageApply)
			m.job.Description = cmp.Or(m.job.Description, project.Short(t.Commit)+" is green, and its apply has not reported yet")
		}
	}
	m.facts.Run = reaches(m.job.Cause.Commit)
	return err
}

func (m *merge) render(ctx context.Context) (v view, err error) {
	var description string
	switch m.facts.State() {
	case reconcile.Recording:
		return waitView(m.at, waiting.Wait{Reason: waiting.Recording, Description: "merged; its plan is being recorded"}), nil
	case reconcile.OutsideHistory:
		description = "not recorded: the merge is outside the recorded history"
	case reconcile.NothingToApply:
		return upToDateView(m.at, nothingToApply), nil
	case reconcile.RecordedOnly:
		if description = "recorded; this environment does not apply on merge"; m.facts.ByJob {
			description = "a CI job records the merge; this environment does not apply on merge"
		}
	case reconcile.Applied:
		return m.appliedView(ctx)
	case reconcile.PlanFailed:
		v = waitView(m.at, waiting.Wait{Reason: waiting.Failed, Failure: true, Description: planFailedDescription(*m.record)})
		v.done = !m.facts.ApplyOnMerge
		return v, nil
	case reconcile.Starting:
		if m.facts.Run { // the next run may be only for other merges
			if v, err = m.runStory(ctx, m.client, m.at, m.policy, m.run, m.record); err != nil || v.done {
				return v, err
			}
		}
		running, err := m.running(ctx, m.client.Repo, m.at.Env.Name, m.at.Member)
		return m.planningView(m.starting, note.Description(startOf(m.starting, m.at, running))), err
	case reconcile.InRun:
		if !m.facts.ByJob {
			return m.storedRunView(ctx)
		}
		return m.jobView(ctx)
	case reconcile.Waiting:
		w, err := m.awaiting(ctx)
		return waitView(m.at, w), err
	}
	return finalView(m.at, description), nil
}

func (m *merge) planningView(commit, description string) view {
	v := progressView(m.at, project.StageApply, note.Pending, description)
	v.note.LogURL = m.logURL(steplog.OfApply(m.client.Repo, m.at.Env.Name, m.at.Member, commit))
	return v
}

func (m *merge) readRecord() (err error) {
	if m.record == nil {
		m.record, err = repository.ReadMerge(m.snap, project.LedgerPrefix(m.at.Member), m.at.Env.Name, m.change.MergeCommit)
	}
	return err
}

// appliedView prefers the run that applied the merge, because the ledger has no values.
func (m *merge) appliedView(ctx context.Context) (view, error) {
	if err := m.readRecord(); err != nil {
		return view{}, err
	}
	if m.facts.Run && !m.facts.ByJob && m.run.Apply.Report.Head == m.applied.Commit {
		if v, err := m.runStory(ctx, m.client, m.at, m.policy, m.run, m.record); err != nil || v.final {
			return v, err
		}
	}
	// An apply that has nothing to do is on the ledger before its run is stored, and this view is final.
	if m.applied.Via == record.ViaNothing && m.record != nil && m.record.Own != nil && len(m.record.Own) == 0 {
		v := untouchedView(m.at)
		v.final = true
		return v, nil
	}
	return m.appliedStory(ctx, m.client, m.at, m.applied.Commit, m.record)
}

// jobView is the state of the job that includes the merge. If that has stopped for several merges, the records
// of the roots say what it means for this one.
func (m *merge) jobView(ctx context.Context) (view, error) {
	v := progressView(m.at, project.StageApply, m.job.State, m.job.Description)
	v.note.RunURL = m.job.URL
	v.wait.Reason = waiting.InJob
	env, err := repository.ReadEnv(m.snap, project.LedgerPrefix(m.at.Member), m.at.Env.Name)
	if err := errors.Join(err, m.readRecord()); err != nil || m.record == nil || !m.job.Ended || !env.StoppedAt(m.job.Cause.Commit) {
		return v, err
	}
	switch own, others := story.Stopped(*m.record, env.Holds.Stopped); {
	case !others:
	case len(own) > 0:
		v = progressView(m.at, project.StageApply, "", "")
		v.statuses[0].state, v.statuses[0].description = note.StoppedStatus(m.client.Repo.Instance, own)
		v.note.RunURL, v.note.Progress = m.job.URL, v.statuses[0].description
		v.wait.Reason = waiting.InJob
	case len(m.record.Changed) > 0:
		if applied, err := m.appliedStory(ctx, m.client, m.at, m.job.Cause.Commit, m.record); err != nil || applied.note.Progress == "" {
			return applied, err
		}
	}
	return v, nil
}

// storedRunView is runStory with what has happened since the run stopped.
func (m *merge) storedRunView(ctx context.Context) (v view, err error) {
	policy, run := m.policy, m.run
	if m.run.stopped() {
		policy, err = gating.InForce(ctx, m.client, m.snap, policy, m.at.Member)
	}
	if err == nil && m.run.stopped() && m.record != nil {
		run, err = m.withoutLapsed(ctx)
	}
	if err == nil {
		v, err = m.runStory(ctx, m.client, m.at, policy, run, m.record)
	}
	if err != nil || v.done || !m.run.stopped() {
		return v, err
	}
	retrying, err := m.retrying(ctx, m.client.Repo, m.run)
	if commit := m.run.Apply.Report.Head; err != nil || retrying && v.statuses[0].state == note.Failure {
		return m.planningView(commit, retryDescription(commit)), err
	}
	closed := applying.ClosedGates(v.ended)
	if len(closed) == 0 {
		return v, nil
	}
	now, err := applying.VerdictNow(ctx, m.Stage, m.client, m.snap, v.ended, closed[0])
	elsewhere := slices.DeleteFunc(slices.Clone(v.note.Ask.Missing), func(n gate.Need) bool { return closed[0].Plan.Members[n.Member] != nil })
	v.note.Ask.Missing = slices.Concat(now.Missing, elsewhere)
	if now.Code == gate.CodeTooFew {
		v.note.Report.Approval.Partial = gate.Names(now.Partial)
	}
	if len(now.Rejected) > 0 {
		v.note.Report.Approval.Rejected = now.Rejected
	}
	return v, err
}

// addPlan keeps the pull request's plan in the note until a run replaces it.
func (m *merge) addPlan(ctx context.Context, v view) (view, error) {
	if len(v.note.Story.Settled) > 0 { // a run has tried that plan
		return v, nil
	}
	plans, err := m.Store.Planned(ctx, m.client.Repo, m.change.Number, m.change.Head, m.change.BaseBranch)
	plan, found := planAt(plans, m.at)
	if err != nil || !found {
		return v, err
	}
	in, err := m.approvalNote(ctx, m.client, m.change, m.policy, m.snap, plan)
	if m.record != nil && m.record.Own != nil {
		in.Story.Inherited = inheritedParts(story.NotIn(*m.record, plan.Document))
	}
	in.Report.Approval.Includes = nil // nothing here approves them
	return v.withPlan(plan, in), err
}

func planFailedDescription(m record.Merge) string {
	if m.Message == "" {
		return "the merge failed to plan, so no approval covers it"
	}
	return note.Description("the merge failed to plan: " + m.Message)
}

func startingDescription(commit string) string {
	return project.Short(commit) + " is green; its apply is starting"
}
