package gather

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// OpenViews derives the state of a planned head. pending are the views of the environments in which it has no plan yet.
// With an error, it returns the views that it could derive.
func (r Reader) OpenViews(ctx context.Context, client *repository.Client, change engine.Change, tip string, plans []hosting.Plan, pending ...pullview.View) (views []pullview.View, err error) {
	stranded, strandedErr := r.Queue.Stranded(ctx, client.Repo)
	b, err := client.BoundFor(ctx, tip, change)
	if err := errors.Join(strandedErr, err); err != nil {
		return nil, err
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return pullview.LedgerViews(b.Places(change.BaseBranch, r.DefaultEnv), err), err
	}
	withEnv := project.SharedBranch(b.EnvsOf(change.BaseBranch, r.DefaultEnv))
	shown := map[string]bool{}
	var errs []error
	objected := &Objections{Reader: r, Client: client, Number: change.Number}
	added := r.addedNames(ctx, client, change.Head, tip)
	for _, plan := range plans {
		policy, ok := r.StoredPolicy(b.Declaration, change.BaseBranch, plan.Env)
		if !ok {
			continue
		}
		at := place{Env: policy.Env, Project: plan.Project, WithEnv: withEnv}
		shown[at.Context(project.StagePlan)] = true
		var in note.Input
		var earlier []hosting.Plan
		policy, err := guards.InForce(ctx, client, snap, policy, plan.Project)
		if err == nil {
			in, err = r.approvalNote(ctx, client, change, policy, snap, plan)
		}
		if err == nil {
			earlier, err = r.addAge(ctx, snap, hosting.QuestionOf(plan, client, change, policy, nil), plan, tip, &in)
		}
		if err == nil {
			err = errors.Join(AddOutlook(ctx, client, change.Number, policy.Env, plan, plans, &in), objected.AddTo(ctx, &in), r.addApplying(ctx, client.Repo, plan, &in))
		}
		if err == nil {
			err = r.addWaitingMoves(ctx, client.Repo, plan, &in)
		}
		if err == nil {
			err = r.addCentralWarnings(ctx, client, change, policy, plan, &in)
		}
		var below []cover.Side
		if err == nil && len(earlier) > 0 {
			below, err = recording.ApprovedPlans(snap, hosting.QuestionOf(plan, client, change, policy, nil), in.Report.Approval.Includes)
		}
		if pool := strandedPlan(stranded, change, at); pool != "" {
			in.Warnings = append(in.Warnings, "A new plan waits. "+strings.TrimSpace(mergestatus.WaitForWorker(pool).Details))
		}
		errs = append(errs, err)
		if err == nil {
			r.addAbsent(ctx, client, &in, added...)
			v := pullview.PlanView(at, policy, plan, in).WithReplanHint(change)
			v.Earlier = earlier
			v.Included = below
			views = append(views, v)
		}
	}
	for _, v := range pending {
		shown[v.At.Context(project.StagePlan)] = true
		views = append(views, v)
	}
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return views, errors.Join(append(errs, err)...)
	}
	places := base.Places(change.BaseBranch, r.DefaultEnv)
	ofJobs, err := r.jobViews(ctx, client, change, tip, places)
	return slices.Concat(views, unplannedPlaceViews(r.OfServer(places), plans, shown), ofJobs), errors.Join(append(errs, err)...)
}

// StoredPolicy returns the approval policy of a stored plan's environment, or false if the server no longer plans that.
func (r Reader) StoredPolicy(d *project.Declaration, branch, env string) (guards.Policy, bool) {
	for _, e := range d.EnvsOf(branch, r.DefaultEnv) {
		if e.Name == env && !e.InCI() {
			return guards.PolicyOf(d, e), true
		}
	}
	return guards.Policy{}, false
}

// PlanNote is the note of a plan before its gate is read.
func (r Reader) PlanNote(repo engine.Repo, change engine.Change, policy guards.Policy, plan hosting.Plan) note.Input {
	env := policy.Env
	approvers := gate.Approvers{Env: policy.Env}
	in := note.Input{
		Report: plan.Report, Marker: project.NoteMarker(plan.Env, plan.Project), At: plan.PlannedAt, Forge: repo.Instance,
		RunURL: r.PlanURL(plan), LogURL: r.LogURL(steplog.OfPlan(repo, change.Number, plan.Head)),
		BaseBranch: change.BaseBranch, BaseTip: plan.BaseTip, NothingDue: plan.NothingDue, NotIsolated: r.NotIsolated,
		ApplyOnMerge: env.ApplyOnMerge || env.Name == "", // if unknown, do not say that applyOnMerge is off
		Ask:          note.Ask{MinApprovals: env.MinApprovals, Approvers: approvers.Common(), Deadlock: approvers.Deadlock() != "", Review: policy.ReviewRules, Unenforced: policy.Refuse, SignFlags: guards.PullSignFlags(policy)},
	}
	in.Codes = r.Codes(repo)
	in.Ask.DeclaredIn = env.DeclaredIn
	in.Ask.Central = env.Central
	in.Report.Sources = plan.Shown.Hash() // a report of an earlier release lacks it
	switch {
	case plan.Report.Status == report.Planned:
		in.Shown = []note.ShownPlan{{Digest: plan.Report.Digest, Sources: in.Report.Sources, Head: plan.Head, Base: plan.BaseTip, After: note.Unordered}}
	case r.Job != nil && !r.Job.Polled:
		in.Again = "Push a fix, or run this job again."
	case change.State != engine.Merged:
		in.Again = "Push a fix, or comment `" + pullview.PlanLine(change) + "` to plan again."
	}
	if plan.TrustChanged {
		in.TrustChanged = changedRules(plan.Report.ChangeSet, env)
	}
	return in
}

// HasNoChecks reports whether the declaration makes every merge green without checks. It is false if that cannot be read.
func HasNoChecks(ctx context.Context, client *repository.Client, policy guards.Policy) bool {
	if policy.Env.DeclaredAt == "" {
		return false
	}
	d, err := client.Declaration(ctx, policy.Env.DeclaredAt)
	return err == nil && d.Green != nil && d.Green.OnMerge
}

// changedRules names the approval settings that a plan changes, or else the declaration's file.
func changedRules(doc *changeset.Document, env project.Env) (names []string) {
	for _, e := range cmp.Or(doc, &changeset.Document{}).EntriesOf(project.RulesMember) {
		names = append(names, strings.TrimPrefix(e.Address, "rule."))
	}
	if len(names) == 0 {
		return []string{cmp.Or(env.DeclaredIn, "chant.workspace.json")}
	}
	return names
}

// approvalNote is PlanNote with the state of the gate.
func (r Reader) approvalNote(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, snap *ledger.Snapshot, plan hosting.Plan) (note.Input, error) {
	in := r.PlanNote(client.Repo, change, policy, plan)
	in.NoChecks = HasNoChecks(ctx, client, policy)
	who, err := r.AddAuthors(ctx, client, change, policy, plan.Report.Base, &in.Ask)
	if err == nil && plan.Report.Status == report.Planned {
		var approval report.Approval
		approval, err = recording.ApprovalOfPull(ctx, r.Stage, snap, hosting.QuestionOf(plan, client, change, policy, who))
		in.Report.SetApproval(approval)
	}
	if err == nil && plan.Report.Status == report.Planned {
		err = r.AddInherited(ctx, snap, hosting.QuestionOf(plan, client, change, policy, nil), plan, &in)
	}
	return in, err
}

// AddAuthors names the authors in a note under the review rule, and returns who may approve. The
// authors are cached, because only the note and the statuses depend on them.
func (r Reader) AddAuthors(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, base string, ask *note.Ask) (*repository.Approvers, error) {
	if !policy.ReviewRules {
		return client.Approvers(policy.Env, nil), nil
	}
	authors, err := r.Authors.Of(ctx, client, change, base)
	rule, who := client.ApproversOf(policy.Env, change.Number, authors)
	ask.Excluded = slices.Clone(rule.Authors)
	ask.Unknown = rule.Unresolved
	return who, err
}

// unplannedPlaceViews returns successful statuses for the environments and projects in which the head has no plan, so
// that none stays pending.
func unplannedPlaceViews(places []place, plans []hosting.Plan, shown map[string]bool) (views []pullview.View) {
	description := "nothing to plan: the change has no such project"
	for _, p := range plans {
		if p.Report.Status == report.Nothing && p.Report.Message != "" {
			description = note.Description("nothing to plan: " + p.Report.Message)
		}
	}
	for _, at := range places {
		switch {
		case shown[at.Context(project.StagePlan)]:
		// The base has only the default environment, but this pull request was planned for the ones that it declares.
		case !at.WithEnv && slices.ContainsFunc(plans, func(p hosting.Plan) bool { return shown[project.Context(project.StagePlan, at.Project, p.Env, true)] }):
			v := pullview.ProgressView(at, project.StagePlan, "", "see the status of each environment")
			v.Statuses = nil // this name is used by the combined status
			views = append(views, v.WithApply(pullview.BeforeMerge))
		default:
			views = append(views, pullview.ProgressView(at, project.StagePlan, note.Success, description).WithApply(pullview.NothingToApply))
		}
	}
	return views
}

// jobViews derives the state of an open pull request where CI plans it. The plan job sets the
// plan's status, and only when it ends, so a job that dies leaves none pending.
func (r Reader) jobViews(ctx context.Context, client *repository.Client, change engine.Change, tip string, places []place) (views []pullview.View, err error) {
	for _, at := range r.OfJobs(places) {
		if v, refused := refusedInCI(ctx, client, change, at); refused {
			views = append(views, v)
			continue
		}
		problem, err := whyNoPlanJob(ctx, client, change, tip, at)
		if err != nil {
			return views, err
		}
		v := pullview.ProgressView(at, project.StagePlan, note.Failure, cmp.Or(problem, "a CI job plans this environment; see its note and log"))
		if problem == "" {
			v.Statuses = nil
		}
		views = append(views, v.WithApply(pullview.BeforeMerge))
	}
	return views, nil
}

// ClosedViews derives the state of a pull request that was closed without a merge. It sets
// no status, because another pull request may have the same head.
func (r Reader) ClosedViews(ctx context.Context, client *repository.Client, change engine.Change) (views []pullview.View, err error) {
	states, statesErr := pullview.StatesFact(change.Number).Load(ctx, r.Facts, client.Repo)
	plans, err := r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	if err := errors.Join(statesErr, err); err != nil {
		return nil, err
	}
	for _, state := range states {
		v := pullview.ProgressView(pullview.PlaceOf(state), project.StagePlan, "", "closed without a merge")
		if plan, found := hosting.PlanAt(plans, v.At); found {
			in := r.PlanNote(client.Repo, change, guards.Policy{}, plan)
			in.Report.Approval = report.Approval{Status: report.Pending}
			in.Shown = nil
			in.Again = ""
			in.TrustChanged = nil
			v = v.WithPlan(plan, in)
		}
		v.Statuses = nil
		v.Done = true
		v.Former = state.Former
		views = append(views, v)
	}
	return views, nil
}

// withoutRetired leaves out the environments whose plans are all from before the pull request was closed.
func (r Reader) withoutRetired(ctx context.Context, repo engine.Repo, number int, plans []hosting.Plan) ([]hosting.Plan, error) {
	retired, err := hosting.ClosedFact(number).Load(ctx, r.Facts, repo)
	return slices.DeleteFunc(slices.Clone(plans), func(old hosting.Plan) bool {
		return !slices.ContainsFunc(plans, func(p hosting.Plan) bool { return p.Env == old.Env && p.ID > retired })
	}), err
}

// addAge adds to a plan's note whether it is outdated, and the plans that it replaced, which it returns.
func (r Reader) addAge(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan hosting.Plan, tip string, in *note.Input) ([]hosting.Plan, error) {
	if outdated, err := r.outdated(ctx, snap, q, plan, tip); err != nil {
		return nil, err
	} else if outdated {
		in.BaseMoved = tip
	}
	earlier, err := r.Store.Earlier(ctx, q.Client.Repo, q.Number, plan.Env, plan.Project, plan.Report.Digest)
	for _, p := range earlier {
		in.Earlier = append(in.Earlier, note.Earlier{Digest: p.Report.Digest, Head: p.Head, At: p.PlannedAt, Document: p.Document, Failed: p.Report.Status == report.PlanFailed})
	}
	return earlier, err
}

// outdated reports whether the base branch changed the inputs of a plan, or an apply its state or an output that it
// reads.
func (r Reader) outdated(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan hosting.Plan, tip string) (bool, error) {
	if len(plan.Shown.Sources) == 0 {
		return false, nil
	}
	if q.Policy.Env.DeclaredAt == tip { // only if the base branch has a valid declaration
		if moved, err := recording.RulesMoved(ctx, snap, q); err != nil || moved {
			return moved, err
		}
	}
	if applied, err := recording.AppliedSince(snap, plan.Project, plan.Basis(), r.Now()); err != nil || applied || tip == plan.BaseTip {
		return applied, err
	}
	if q.Policy.Env.DeclaredAt == plan.Head { // it adds the declaration, which may miss newly merged roots
		files, _ := q.Client.Clone.ChangedFiles(ctx, plan.BaseTip, tip) // it fails after a rewrite, which the next check covers
		if slices.ContainsFunc(files, tfscan.IsCode) {
			return true, nil
		}
	}
	// The comparison needs a checkout, so its result is stored.
	fact := hosting.PullFact[hosting.Text]("current", q.Number, plan.Env, plan.Project)
	checked := hosting.Text(fmt.Sprint(plan.ID, " ", tip))
	if last, err := fact.Load(ctx, r.Facts, q.Client.Repo); err != nil || last == checked {
		return false, err
	}
	if moved, err := recording.SourcesMoved(ctx, r.Stage, q, plan.Head, tip); err != nil || moved {
		return moved, err
	}
	return false, fact.Save(ctx, r.Facts, q.Client.Repo, checked)
}
