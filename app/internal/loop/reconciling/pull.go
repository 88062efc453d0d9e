package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// Pull reconciles a pull request for a server. generation is how often it was raised. open reports
// whether the sweep should reconcile it again.
func (r *Reconciler) Pull(ctx context.Context, client *repository.Client, number int, generation int64) (open bool, err error) {
	if read, found := r.takePrefetched(ctx, client, number, generation); found {
		return r.openPull(ctx, client, read)
	}
	defer r.fetchExpected(ctx, client, number)()
	read, started := reading{}, r.Now()
	err = together(
		func() (err error) { read.change, err = client.Forge.Change(ctx, client.Repo, number); return err },
		func() error {
			if client.Look(ctx, client.DefaultBranch) {
				read.at, read.generation = started, generation
			}
			return nil
		},
	)
	change := read.change
	if errors.Is(err, forges.ErrNotFound) {
		return false, r.releaseDeleted(ctx, client, number)
	} else if err != nil {
		return false, fmt.Errorf("reading #%d: %w", number, err)
	}
	if change.State == engine.Merged { // its record can use a plan that is still running
		return r.mergedPull(ctx, client, change)
	}
	if jobs, can := r.Queue.(Canceller); can {
		if err := jobs.CancelSuperseded(ctx, client.Repo, change); err != nil {
			return false, err
		}
	}
	if change.State == engine.Open {
		return r.openPull(ctx, client, read)
	}
	views, err := r.closedViews(ctx, client, change)
	err = errors.Join(r.show(ctx, client, change, views, err), r.retirePlans(ctx, client.Repo, number, views))
	return err == nil && r.resolveShown(ctx, client, change, views), err
}

// openPull has the head planned, or shows its plans and their gates.
func (r *Reconciler) openPull(ctx context.Context, client *repository.Client, read reading) (open bool, err error) {
	change := read.change
	client.Pipeline = change.Pipeline
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return !errors.Is(err, repository.ErrGone), unlessGone(err)
	}
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return true, err
	}
	if views, err := r.branchGoneViews(ctx, client, change, base); err != nil || len(views) > 0 {
		return true, r.show(ctx, client, change, views, err)
	}
	plans, unplanned, err := r.plansOf(ctx, client, change, tip)
	if err != nil {
		return true, err
	}
	if outside, err := r.outsideChant(ctx, client, change, base); err != nil {
		return true, err
	} else if outside {
		return true, r.showOutside(ctx, client, change, plans)
	}
	if len(plans) == 0 {
		return true, r.awaitPlan(ctx, client, read, tip, unplanned)
	}
	pending, err := r.awaitOthers(ctx, client, change, base, tip, unplanned)
	if err != nil {
		return true, err
	}
	views, err := r.openViews(ctx, client, change, tip, plans, pending...)
	if err := r.show(ctx, client, change, views, err); err != nil {
		return true, err
	}
	err = errors.Join(r.takeReviews(ctx, client, change, views), r.hintAtReview(ctx, client, change, views), r.replan(ctx, client, change, plans, views))
	if len(unplanned) == 0 {
		r.showCheck(ctx, client, change, views)
	}
	r.resolveShown(ctx, client, change, views)
	return true, err
}

// awaitOthers is awaitPlan for a head that has plans in other environments. It returns the views to show.
func (r *Reconciler) awaitOthers(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound, tip string, unplanned []place) ([]view, error) {
	if len(unplanned) == 0 {
		return nil, nil
	}
	why, err := r.planHeld(ctx, client, change, base)
	if err == nil && why == "" {
		err = r.queuePlans(ctx, client.Repo, change, unplanned)
	}
	if err != nil {
		return nil, err
	}
	return r.pendingViews(ctx, client, change, unplanned, tip, why)
}

// openViews derives the state of a planned head. pending are the views of the places that it lacks a plan in.
// With an error, it returns the views that it could derive.
func (r *Reconciler) openViews(ctx context.Context, client *repository.Client, change engine.Change, tip string, plans []Plan, pending ...view) (views []view, err error) {
	stranded, strandedErr := r.stranded(ctx, client.Repo)
	b, err := client.BoundFor(ctx, tip, change)
	if err := errors.Join(strandedErr, err); err != nil {
		return nil, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return ledgerViews(b.Places(change.BaseBranch, r.DefaultEnv), err), err
	}
	withEnv, shown := project.SharedBranch(b.EnvsOf(change.BaseBranch, r.DefaultEnv)), map[string]bool{}
	var errs []error
	objected := &objections{Reconciler: r, client: client, number: change.Number}
	for _, plan := range plans {
		policy, ok := r.storedPolicy(b.Declaration, change.BaseBranch, plan.Env)
		if !ok {
			continue
		}
		at := place{Env: policy.Env, Member: plan.Member, WithEnv: withEnv}
		shown[at.Context(project.StagePlan)] = true
		var in note.Input
		var earlier []Plan
		policy, err := gating.InForce(ctx, client, snap, policy, plan.Member)
		if err == nil {
			in, err = r.approvalNote(ctx, client, change, policy, snap, plan)
		}
		if err == nil {
			earlier, err = r.addAge(ctx, snap, plan.question(client, change, policy, nil), plan, tip, &in)
		}
		if err == nil {
			err = errors.Join(addOutlook(ctx, client, change.Number, policy.Env, plan, plans, &in), objected.addTo(ctx, &in))
		}
		var below []cover.Side
		if err == nil && len(earlier) > 0 {
			below, err = recording.ApprovedPlans(snap, plan.question(client, change, policy, nil), in.Report.Approval.Includes)
		}
		if pool := strandedPlan(stranded, change, at); pool != "" {
			in.Warnings = append(in.Warnings, "A new plan waits. "+strings.TrimSpace(waiting.ForWorker(pool).Details))
		}
		if errs = append(errs, err); err == nil {
			v := planView(at, policy, plan, in).withReplanHint(change)
			v.earlier = earlier
			v.below = below
			views = append(views, v)
		}
	}
	for _, v := range pending {
		shown[v.at.Context(project.StagePlan)] = true
		views = append(views, v)
	}
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return views, errors.Join(append(errs, err)...)
	}
	places := base.Places(change.BaseBranch, r.DefaultEnv)
	ofJobs, err := r.jobViews(ctx, client, change, tip, places)
	return slices.Concat(views, restViews(r.stored(places), plans, shown), ofJobs), errors.Join(append(errs, err)...)
}

// storedPolicy returns false if the server no longer plans the environment.
func (r *Reconciler) storedPolicy(d *project.Declaration, branch, env string) (gating.Policy, bool) {
	for _, e := range d.EnvsOf(branch, r.DefaultEnv) {
		if e.Name == env && !e.InCI() {
			return gating.PolicyOf(d, e), true
		}
	}
	return gating.Policy{}, false
}

// Descriptions that several states share.
const (
	nothingToApply = standing.NothingToApply
	beforeMerge    = "no apply before the merge"
)

// planView adds the statuses to a plan's note.
func planView(at place, policy gating.Policy, plan Plan, in note.Input) view {
	state, description := note.StatusOf(in, policy.Env.BlockMerge)
	if policy.Env.BlockMerge && state == note.Pending && len(policy.Refuse) > 0 {
		description = note.WithHint(description, standing.UnenforcedHint)
	}
	apply := beforeMerge
	if in.Report.Status == report.Nothing {
		apply = nothingToApply
	}
	return view{at: at, note: in, policy: policy, plan: plan, statuses: []status{{project.StagePlan, state, description}, {project.StageApply, note.Success, apply}}}
}

func (v view) withReplanHint(change engine.Change) view {
	if v.note.Report.Status == report.PlanFailed {
		v.statuses[0].description = note.WithHint(v.statuses[0].description, "push, or comment `"+planLine(change)+"`")
	}
	return v
}

// planNote is the note of a plan before its gate is read.
func (r *Reconciler) planNote(repo engine.Repo, change engine.Change, policy gating.Policy, plan Plan) note.Input {
	env, approvers := policy.Env, gate.Approvers{Env: policy.Env}
	in := note.Input{
		Report: plan.Report, Marker: project.NoteMarker(plan.Env, plan.Member), At: plan.PlannedAt, Forge: repo.Instance,
		RunURL: r.pageURL("plans", plan.ID), LogURL: r.logURL(steplog.OfPlan(repo, change.Number, plan.Head)),
		BaseBranch: change.BaseBranch, BaseTip: plan.BaseTip, NothingDue: plan.NothingDue, NotIsolated: r.NotIsolated,
		ApplyOnMerge: env.ApplyOnMerge || env.Name == "", // without a policy, the note must not say that it is off
		Ask:          note.Ask{MinApprovals: env.MinApprovals, Approvers: approvers.Common(), Deadlock: approvers.Deadlock() != "", Review: policy.ReviewRules, Unenforced: policy.Refuse, SignFlags: gating.PullSignFlags(policy)},
	}
	in.Report.Sources = plan.Shown.Hash() // a report of an earlier release lacks it
	switch {
	case plan.Report.Status == report.Planned:
		in.Shown = []note.ShownPlan{{Digest: plan.Report.Digest, Sources: in.Report.Sources, Head: plan.Head, Base: plan.BaseTip, After: note.Unordered}}
	case r.Job != nil && !r.Job.Polled:
		in.Again = "Push a fix, or run this job again."
	case change.State != engine.Merged:
		in.Again = "Push a fix, or comment `" + planLine(change) + "` to plan again."
	}
	if plan.TrustChanged {
		in.TrustChanged = changedRules(plan.Report.ChangeSet)
	}
	return in
}

// changedRules names the rules that a plan changes. Other settings of the declaration are not in a plan.
func changedRules(doc *changeset.Document) (names []string) {
	for _, e := range cmp.Or(doc, &changeset.Document{}).EntriesOf(project.RulesMember) {
		names = append(names, strings.TrimPrefix(e.Address, "rule."))
	}
	if len(names) == 0 {
		return []string{"chant.workspace.json"}
	}
	return names
}

// planLine is the comment that plans again. For a fork, it names the head that someone has read.
func planLine(change engine.Change) string {
	if change.Fork {
		return "chant plan " + change.Head
	}
	return "chant plan"
}

// approvalNote is planNote with the state of the gate.
func (r *Reconciler) approvalNote(ctx context.Context, client *repository.Client, change engine.Change, policy gating.Policy, snap *ledger.Snapshot, plan Plan) (note.Input, error) {
	in := r.planNote(client.Repo, change, policy, plan)
	who, err := r.addAuthors(ctx, client, change, policy, plan.Report.Base, &in.Ask)
	if err == nil && plan.Report.Status == report.Planned {
		var approval report.Approval
		approval, err = recording.ApprovalOfPull(ctx, r.Stage, snap, plan.question(client, change, policy, who))
		in.Report.SetApproval(approval)
	}
	if err == nil && plan.Report.Status == report.Planned {
		err = r.addInherited(ctx, snap, plan.question(client, change, policy, nil), plan, &in)
	}
	return in, err
}

// addAuthors names the authors in a note under the review rule, and returns who may approve. The
// authors are cached, because only the note and the statuses depend on them.
func (r *Reconciler) addAuthors(ctx context.Context, client *repository.Client, change engine.Change, policy gating.Policy, base string, ask *note.Ask) (*repository.Approvers, error) {
	if !policy.ReviewRules {
		return client.Approvers(policy.Env, nil), nil
	}
	authors, err := r.Cache.authors(ctx, client, change, base)
	rule, who := client.ApproversOf(policy.Env, change.Number, authors)
	ask.Excluded = slices.Clone(rule.Authors)
	ask.Unknown = rule.Unresolved
	return who, err
}

// restViews ends the pending statuses of the places that no plan of the head has.
func restViews(places []place, plans []Plan, shown map[string]bool) (views []view) {
	description := "nothing to plan: the change has no such project"
	for _, p := range plans {
		if p.Report.Status == report.Nothing && p.Report.Message != "" {
			description = note.Description("nothing to plan: " + p.Report.Message)
		}
	}
	for _, at := range places {
		switch {
		case shown[at.Context(project.StagePlan)]:
		// The pull request that adds the declaration is planned under the names of its environments.
		case !at.WithEnv && slices.ContainsFunc(plans, func(p Plan) bool { return shown[project.Context(project.StagePlan, at.Member, p.Env, true)] }):
			v := progressView(at, project.StagePlan, "", "see the status of each environment")
			v.statuses = nil // it is the combined one
			views = append(views, v.withApply(beforeMerge))
		default:
			views = append(views, progressView(at, project.StagePlan, note.Success, description).withApply(nothingToApply))
		}
	}
	return views
}

// jobViews derives the state of an open pull request where CI plans it. The plan job sets the
// plan's status, and only when it ends, so a job that dies leaves none pending.
func (r *Reconciler) jobViews(ctx context.Context, client *repository.Client, change engine.Change, tip string, places []place) (views []view, err error) {
	for _, at := range r.ofJobs(places) {
		problem, err := whyNoPlanJob(ctx, client, change, tip, at)
		if err != nil {
			return views, err
		}
		v := progressView(at, project.StagePlan, note.Failure, cmp.Or(problem, "a CI job plans this environment; see its note and log"))
		if problem == "" {
			v.statuses = nil
		}
		views = append(views, v.withApply(beforeMerge))
	}
	return views, nil
}

// closedViews derives the state of a pull request that was closed without a merge. It sets
// no status, because another pull request may have the same head.
func (r *Reconciler) closedViews(ctx context.Context, client *repository.Client, change engine.Change) (views []view, err error) {
	states, statesErr := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	plans, err := r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	if err := errors.Join(statesErr, err); err != nil {
		return nil, err
	}
	for _, state := range states {
		v := progressView(state.place(), project.StagePlan, "", "closed without a merge")
		if plan, found := planAt(plans, v.at); found {
			in := r.planNote(client.Repo, change, gating.Policy{}, plan)
			in.Report.Approval, in.Shown, in.Again, in.TrustChanged = report.Approval{Status: report.Pending}, nil, "", nil
			v = v.withPlan(plan, in)
		}
		v.statuses, v.done, v.former = nil, true, state.Former
		views = append(views, v)
	}
	return views, nil
}

func planAt(plans []Plan, at place) (Plan, bool) {
	i := slices.IndexFunc(plans, func(p Plan) bool { return p.Env == at.Env.Name && p.Member == at.Member })
	if i < 0 {
		return Plan{}, false
	}
	return plans[i], true
}
