package cijob

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// WatchHolds returns a function to call when the job ends. If roots were frozen, stopped or released meanwhile, it updates
// the notes of the open pull requests.
func (r Runner) WatchHolds(ctx context.Context, client *repository.Client) (restate func() error) {
	read := func() (string, error) {
		snap, err := client.Snapshot(ctx)
		if err != nil {
			return "", err
		}
		return gather.HoldsKey(snap, r.Job.Project, r.Job.Env)
	}
	before, beforeErr := read()
	return func() error {
		if now, err := read(); err != nil || beforeErr != nil || now == before {
			return err
		}
		return r.restateOpen(ctx, client)
	}
}

// restateOpen updates the notes of all open pull requests after roots may have been frozen, stopped or released. No event
// starts their CI jobs then. A poller notices the change itself.
func (r Runner) restateOpen(ctx context.Context, client *repository.Client) error {
	if r.Job.Polled {
		return nil
	}
	repository.SetSnapshot(client, nil)     // the cached snapshot predates the apply's writes
	snap, err := client.Ledger.Fetched(ctx) // the clone's ledger has those writes
	if err != nil {
		return err
	}
	if held, err := gather.HeldAt(snap, place{Env: project.Env{Name: r.Job.Env}, Project: r.Job.Project}); err != nil || !gather.EverHeld(held) {
		return err
	}
	b, at, err := r.JobPlace(ctx, client)
	if err != nil {
		return err
	}
	open, err := client.Forge.OpenChanges(ctx, client.Repo)
	for _, change := range slices.DeleteFunc(open, func(c engine.Change) bool { return c.BaseBranch != r.Job.Branch }) {
		err = errors.Join(err, r.restate(ctx, client, change, b, at))
	}
	return err
}

// readApproval adds the authors and the approval to a note, without having its plan. known is false if only a comparison of
// two plans can decide; the plan job's verdict then stays.
func (r Runner) readApproval(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, in *note.Input) (known bool, err error) {
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err == nil && policy.ReviewRules {
		err = client.FetchHead(ctx, change.Number, change.Head)
	}
	if err != nil {
		return false, err
	}
	who, whoErr := r.read().AddAuthors(ctx, client, change, policy, tip, &in.Ask)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(whoErr, err); err != nil {
		return false, err
	}
	plan := &in.Report
	facts := gate.Facts{Owners: gate.Owners{Needs: plan.Approval.Needs, Asked: gate.Record{Sources: plan.Sources, Head: plan.Head, Base: in.BaseTip}}}
	v, err := guards.DecideGate(ctx, snap, project.LedgerPrefix(plan.Project), guards.GateQuery(r.Stage, policy, plan.Op, plan.Digest), who, facts)
	plan.Approval = report.ApprovalOf(v)
	if policy.Env.MergeApproves {
		plan.Approval = plan.Approval.OrByMerge()
	}
	awaitsMerge := policy.Env.MergeApproves && !v.Open
	if err != nil || v.Basis == nil || awaitsMerge {
		return err == nil, err
	}
	hasQuorum := v.Open || v.Code == gate.CodeNoOwner || v.Code == gate.CodeDenied
	if plan.Sources != "" && v.Basis.Sources != "" {
		return hasQuorum && v.Basis.Sources == plan.Sources, nil
	}
	return hasQuorum && v.Basis.Head == change.Head, nil
}

// restate edits the note and the status that a plan job has posted, so that they show the current approval and what blocks
// the roots. It does not plan again.
func (r Runner) restate(ctx context.Context, client *repository.Client, change engine.Change, b repository.Bound, at place) error {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	lines, linesErr := gather.GateLines(ctx, client, at.Project, project.OpPull(change.Number, at.Project))
	held, err := gather.HeldAt(snap, at)
	nothingNew := len(lines) == 0 && !gather.EverHeld(held)
	if err := errors.Join(linesErr, err); err != nil || nothingNew {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	if err != nil {
		return err
	}
	posted, err := recording.NoteAmong(ctx, client, comments, at.Env.Name, at.Project)
	all := note.ParseShown(posted.Body)
	if err != nil || len(all) == 0 || all[len(all)-1].Head != change.Head {
		return err // a plan job is about to replace the note
	}
	shown := all[len(all)-1]
	policy, err := gather.InForce(ctx, client, guards.PolicyOf(b.Declaration, at.Env), at.Project)
	if err != nil {
		return err
	}
	in := r.read().PlanNote(client.Repo, change, policy, hosting.Plan{BaseTip: shown.Base, Report: report.Report{
		Stage: report.Plan, Status: report.Planned, Env: at.Env.Name, Project: at.Project,
		Op: project.OpPull(change.Number, at.Project), Gate: at.Env.Gate, Digest: shown.Digest, Head: shown.Head,
	}})
	in.Report.Sources = shown.Sources
	in.Held = held
	in.NoChecks = gather.HasNoChecks(ctx, client, policy)
	in.Story = note.ParseStory(posted.Body)
	body := posted.Body
	in.Report.Approval.Needs = note.ParseNeeds(body)
	if len(lines) > 0 && in.Report.Approval.Needs != nil {
		body, err = r.restateApproval(ctx, client, change, policy, at, in, body)
		if err != nil {
			return err
		}
	}
	body = note.RestateHeld(body, in)
	if body != posted.Body {
		err = publish.ReplaceNote(ctx, client, change.Number, posted, body)
	}
	return err
}

// restateApproval sets the status for the current approval, and returns the edited note. The status goes first, because a
// later job retries only while the note is outdated.
func (r Runner) restateApproval(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, at place, in note.Input, posted string) (string, error) {
	known, err := r.readApproval(ctx, client, change, policy, &in)
	if known && err == nil {
		err = (&gather.Objections{Reader: r.read(), Client: client, Number: change.Number}).AddTo(ctx, &in)
	}
	body := note.Restate(posted, in)
	if !known || err != nil || body == posted {
		return posted, err
	}
	name := note.Context(at.Context(project.StagePlan))
	s, err := client.Forge.Status(ctx, client.Repo, change.Head, name)
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return "", err
	}
	s.Context = name
	s.State = forges.StatusSuccess
	s.Description = "planned: plan " + in.Report.Digest.Short() + " is approved"
	if in.Report.Approval.Status != report.Approved {
		s.Description = "waits for approval of plan " + in.Report.Digest.Short()
		if at.Env.BlockMerge {
			s.State = forges.StatusPending
		}
	}
	state, description := note.WithObstacles(in, string(s.State), s.Description)
	s.State = forges.StatusState(state)
	s.Description = description
	return body, errors.Join(publish.ReplaceStatus(ctx, client, change.Head, s), r.write().CombineAfter(ctx, client, change, at))
}

// UpdateJobNote lets a server update the approval in the note of a CI job.
func (r Runner) UpdateJobNote(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View) error {
	b, _, err := r.PlacesOf(ctx, client, change.BaseBranch)
	if err == nil {
		err = r.restate(ctx, client, change, b, v.At)
	}
	if !hosting.IsRejection(err) {
		return err
	}
	return r.write().WarnOfJobNote(ctx, client, change.Number, err)
}
