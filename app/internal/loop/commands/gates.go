package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
)

// openGate is a plan that a comment can approve, with what an approval of it stores.
type openGate struct {
	line   report.Line // the approve command, with its Project set
	policy guards.Policy
	since  time.Time
	// document is nil if a job made the plan. The ledger or a later job has it then.
	document   *changeset.Document
	shown      guards.Shown
	reviewRule func(context.Context) (*gate.ReviewRule, error)
	pageURL    string
	needs      []gate.Need      // the missing owners and waivers, read from a CI job's note
	scope      applygates.Scope // of an apply's gate
	// plan reads the plan, for a reply that suggests its approve line. If it is nil, the plan is read from the ledger.
	plan func(context.Context) (note.Asked, error)
}

// aboutPull reports whether a comment is about its pull request's plan, and not about an apply. That includes a comment
// from before the merge that is read after it, except in a CI job that is already applying.
func (q *request) aboutPull() bool {
	if q.Job == nil && strings.HasPrefix(q.cmd.Op, "green-") { // it names a commit's gate, as for a direct push
		return false
	}
	if q.Job == nil {
		return q.change.State == engine.Open || q.readAfterMerge()
	}
	early := q.change.State == engine.Merged && !repository.CommentTime(q.comment).After(q.change.MergedAt)
	return q.change.State == engine.Open || early && q.Job.Applying == nil
}

// pull is the pull request as the comment's author saw it.
func (q *request) pull() reconcile.Pull {
	p := gather.PullOf(q.change)
	p.Merged = p.Merged && !q.aboutPull()
	return p
}

// gates returns the gates of the comment's pull request, or else those of the branch's applies.
func (q *request) gates(ctx context.Context) ([]openGate, error) {
	if project.RepairOf(q.cmd.Op) > 0 {
		return q.applyGates().repairGates(ctx, q.cmd.Op)
	}
	if project.IsHotfixGate(q.cmd.Gate) {
		return q.applyGates().hotfixGates(ctx, report.Line{Op: q.cmd.Op, Gate: q.cmd.Gate, Digest: q.cmd.Digest})
	}
	stored := q.applyGates().runGates
	ofJob := q.applyGates().ledgerGates
	if q.aboutPull() {
		stored = q.planGates
		ofJob = q.noteGates
	}
	gates, err := stored(ctx)
	for _, at := range q.OfJobs(q.places) {
		if err != nil {
			break
		}
		var more []openGate
		more, err = ofJob(ctx, at)
		gates = append(gates, more...)
	}
	return gates, err
}

// storedPlans returns the plans of the pull request's head.
func (q *request) storedPlans(ctx context.Context) ([]hosting.Plan, error) {
	return q.Store.Planned(ctx, q.client.Repo, q.change.Number, q.change.Head, q.branch)
}

func (q *request) planGates(ctx context.Context) (gates []openGate, err error) {
	plans, err := q.approvablePlans(ctx)
	if err != nil || len(plans) == 0 {
		return nil, err
	}
	tip, err := q.baseTip(ctx, plans)
	if err != nil {
		return nil, hosting.UnlessGone(err)
	}
	b, err := q.client.BoundFor(ctx, tip, q.change)
	if err != nil {
		return nil, err
	}
	for _, plan := range plans {
		if policy, ok := q.read().StoredPolicy(b.Declaration, q.branch, plan.Env); ok && !plan.Report.Digest.IsZero() {
			policy, err = gather.InForce(ctx, q.client, policy, plan.Project)
			if err != nil {
				return nil, err
			}
			g := q.pullGate(policy, plan.Plan)
			g.since = plan.since
			gates = append(gates, g)
		}
	}
	return gates, nil
}

func (q *request) pullGate(policy guards.Policy, plan hosting.Plan) openGate {
	line := plan.Report.Line()
	line.Project = plan.Project
	line.Sources = cmp.Or(plan.Shown.Hash(), plan.Report.Sources)
	var asked func(context.Context) (note.Asked, error)
	if plan.Document != nil {
		asked = func(ctx context.Context) (note.Asked, error) {
			return gather.PullPlan(ctx, q.Facts, q.client.Repo, q.change.Number, plan)
		}
	}
	return openGate{
		plan: asked,
		line: line, policy: policy, document: plan.Document, shown: plan.Shown, pageURL: q.PlanURL(plan),
		reviewRule: func(ctx context.Context) (*gate.ReviewRule, error) {
			if !policy.ReviewRules {
				return nil, nil
			}
			if err := q.client.FetchHead(ctx, q.change.Number, q.change.Head); err != nil {
				return nil, err
			}
			return recording.PullRule(ctx, q.Stage, q.change, plan.Report.Base, hosting.QuestionOf(plan, q.client, q.change, policy, nil))
		},
	}
}

// noteGates returns the plan in a job's note, and the one that it showed when the comment was written.
func (q *request) noteGates(ctx context.Context, at place) (gates []openGate, err error) {
	if recorded, err := q.recordedByJob(ctx, at); err != nil || recorded {
		return nil, err
	}
	if q.comments == nil {
		q.comments, err = q.client.Forge.RecentComments(ctx, q.client.Repo, q.change.Number)
		if err != nil {
			return nil, err
		}
	}
	notes, err := recording.TrustedWith(ctx, q.client, q.comments, project.NoteMarker(at.Env.Name, at.Project))
	if len(notes) != 1 {
		for _, c := range notes {
			q.duplicates = append(q.duplicates, c.URL)
		}
		return nil, err
	}
	all := note.ParseShown(notes[0].Body)
	then, _ := note.ShownAt(all, repository.CommentTime(q.comment))
	for i, shown := range slices.Backward(all) {
		neverSeen := i < len(all)-1 && shown != then // neither the current plan nor the one that the author saw
		if err != nil || neverSeen {
			continue
		}
		var valid bool
		valid, err = q.validShown(ctx, shown)
		if !valid {
			continue
		}
		var policy guards.Policy
		policy, err = gather.InForce(ctx, q.client, guards.PolicyOf(q.base.Declaration, at.Env), at.Project)
		if err != nil {
			continue
		}
		g := q.pullGate(policy, hosting.Plan{
			StoredPlan: recording.StoredPlan{Shown: guards.Shown{Origin: &guards.Origin{Head: shown.Head, Base: shown.Base}}}, Project: at.Project,
			Report: report.Report{Op: project.OpPull(q.change.Number, at.Project), Gate: at.Env.Gate, Digest: shown.Digest, Sources: shown.Sources, Base: shown.Base},
		})
		g.since = time.Unix(shown.After+1, 0)
		if i == len(all)-1 {
			g.needs = note.ParseNeeds(notes[0].Body)
		}
		gates = append(gates, g)
	}
	return gates, err
}

// validShown checks a plan that a CI job's note names, because notes can be edited. Its base must be on the branch. A server
// reads comments at once, so it also requires the current head.
func (q *request) validShown(ctx context.Context, shown note.ShownPlan) (bool, error) {
	if shown.After == note.Unordered || q.Job == nil && shown.Head != q.change.Head {
		return false, nil
	}
	tip, err := q.client.TipOf(ctx, q.branch)
	if err != nil {
		return false, err
	}
	if _, err := q.client.Clone.Resolve(ctx, shown.Base+"^{commit}"); errors.Is(err, git.ErrUnknownRevision) {
		return false, nil
	}
	return q.client.Clone.IsAncestor(ctx, shown.Base, tip)
}

// planAt returns the plan at a gate for a reply. It has no document if only a job's note shows it.
func (q *request) planAt(ctx context.Context, g openGate) (note.Asked, error) {
	if g.plan != nil {
		return g.plan(ctx)
	}
	return q.applyGates().planOnLedger(ctx, g.policy.Env.Name, g.line)
}
