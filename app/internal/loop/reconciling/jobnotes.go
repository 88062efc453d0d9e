package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/alerts"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// JobResult is the note and status of a job's report.
type JobResult struct {
	Note note.Input
	view view
}

// PlanResult returns the result of a plan job. Without a forge, the note names no authors.
func (r *Reconciler) PlanResult(ctx context.Context, client *repository.Client, number int, at repository.StatusPlace, policy gating.Policy, plan Plan) JobResult {
	change := engine.Change{Number: number, Head: plan.Head, BaseBranch: r.Job.Branch}
	in := r.planNote(client.Repo, change, policy, plan)
	if in.Shown = nil; policy.ReviewRules && client.Forge != nil {
		current, err := client.Forge.Change(ctx, client.Repo, number)
		if err == nil && current.Head == plan.Head {
			_, err = r.addAuthors(ctx, client, current, policy, plan.Report.Base, &in.Ask)
		}
		if err != nil {
			r.Job.logf("warning: the note does not name the authors: %v", err)
		}
	}
	if err := r.addJobFacts(ctx, client, change, policy, plan, &in); err != nil {
		r.Job.logf("warning: the note may not label inherited changes, or name requests for changes: %v", err)
	}
	if err := addOutlook(ctx, client, number, policy.Env, plan, nil, &in); err != nil {
		r.Job.logf("warning: the note does not say what blocks this change: %v", err)
	}
	return JobResult{in, planView(at, policy, plan, in)}
}

func (r *Reconciler) addJobFacts(ctx context.Context, client *repository.Client, change engine.Change, policy gating.Policy, plan Plan, in *note.Input) error {
	if plan.Report.Status != report.Planned {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err == nil {
		err = r.addInherited(ctx, snap, plan.question(client, change, policy, nil), plan, in)
	}
	if err != nil || client.Forge == nil {
		return err
	}
	return (&objections{Reconciler: r, client: client, number: change.Number}).addTo(ctx, in)
}

// ApplyResult returns the result of an apply job.
func (r *Reconciler) ApplyResult(repo engine.Repo, at repository.StatusPlace, a *applying.Apply) JobResult {
	v := r.runView(repo, at, a.Policy, Run{Apply: a, Status: RunEnded})
	return JobResult{v.note, v}
}

// Publish writes a job's note on pull requests, and its status on their heads and its own commit.
// The job's outcome does not depend on it, so failures are warnings.
func (r *Reconciler) Publish(ctx context.Context, client *repository.Client, pulls []int, result JobResult) {
	in := result.Note
	var errs []error
	result.view.note = in
	for _, number := range pulls {
		if in.Report.Stage == report.Apply {
			errs = append(errs, r.publishMerged(ctx, client, number, result.view))
		} else {
			errs = append(errs, r.publishNote(ctx, client, number, in))
		}
	}
	errs = append(errs, r.setStatus(ctx, client, in.Report.Head, result.view.at, result.view.statuses[0], in.RunURL))
	if in.Report.Stage == report.Apply {
		errs = append(errs, r.restateOpen(ctx, client))
	} else if len(pulls) > 0 {
		errs = append(errs, r.combineAfter(ctx, client, engine.Change{Number: pulls[0], Head: in.Report.Head, BaseBranch: r.Job.Branch}, result.view.at))
	}
	for _, err := range slices.DeleteFunc(errs, func(err error) bool { return err == nil }) {
		r.Job.logf("warning: %v", err)
	}
}

// publishMerged shows an apply on one pull request, unless its note is final.
func (r *Reconciler) publishMerged(ctx context.Context, client *repository.Client, number int, whole view) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil {
		return fmt.Errorf("pull request #%d cannot be read: %w", number, err)
	}
	if posted, err := client.Forge.FindNote(ctx, client.Repo, number, whole.note.Marker); err == nil && note.IsFinal(posted.Body) {
		return nil
	}
	m, recordErr := mergeRecord(ctx, client, change, whole)
	v, err := r.viewInRun(ctx, client, whole.at, whole.ended, m)
	if err != nil {
		return fmt.Errorf("the note of #%d is not updated: %w", number, errors.Join(recordErr, err))
	}
	v.note.At = whole.note.At
	v.note.RunURL = whole.note.RunURL
	v.note.Warnings = whole.note.Warnings
	v.note.Story.Final = m != nil && v.standing.State.Final()
	err = errors.Join(recordErr, r.publishNote(ctx, client, number, v.note), r.callPeople(ctx, client, change, v))
	if change.Head != whole.note.Report.Head { // that commit gets the status of the whole apply
		err = errors.Join(err, r.showStatuses(ctx, client, change, v))
	}
	return errors.Join(err, r.resolveAlerts(ctx, client, number, alerts.Pull{Places: []alerts.Place{v.alertPlace(number)}}))
}

func mergeRecord(ctx context.Context, client *repository.Client, change engine.Change, v view) (*record.Merge, error) {
	if a := v.ended; a != nil {
		if i := slices.IndexFunc(a.Merges, func(m record.Merge) bool { return m.PR != nil && *m.PR == change.Number }); i >= 0 {
			return &a.Merges[i], nil
		}
	}
	commit, commitErr := repository.MergeCommit(ctx, client, change)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(commitErr, err); err != nil {
		return nil, err
	}
	return repository.ReadMerge(snap, project.LedgerPrefix(v.at.Member), v.at.Env.Name, commit)
}

func (r *Reconciler) publishNote(ctx context.Context, client *repository.Client, number int, in note.Input) error {
	if untouched(in) {
		absent, absentErr := posting.NoteAbsent(ctx, r.Poster, client, number, in.Marker)
		comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
		byOther := slices.ContainsFunc(comments, func(c forges.Comment) bool { return strings.HasPrefix(c.Body, in.Marker) })
		if errors.Join(absentErr, err) == nil && absent && !byOther {
			return nil
		}
	}
	return errors.Join(r.Poster.Note(ctx, client, number, in.Marker, in), r.retireOthers(ctx, client, number, in.Marker, "A job with another account has written a new note."))
}

// retireOthers retires the notes of other accounts. No comment can approve while a place has two.
func (r *Reconciler) retireOthers(ctx context.Context, client *repository.Client, number int, marker, why string) error {
	comments, err := client.Forge.RecentComments(ctx, client.Repo, number)
	if err == nil {
		comments, err = recording.TrustedWith(ctx, client, comments, marker)
	}
	var left []string
	if err == nil && (r.Job == nil || len(comments) > 1) { // a job may have failed to write its own
		left, err = posting.RetireOthers(ctx, client, number, comments, why)
	}
	if len(left) > 0 && r.Job != nil {
		return fmt.Errorf("comments cannot approve #%d until the note of another account is deleted: %s", number, strings.Join(left, " "))
	}
	if posting.IsRejection(err) {
		return nil
	}
	return err
}

// readApproval adds the authors and the approval to the note of a plan whose document is not at hand.
// known is false if only a comparison of plans can decide, which the plan job has made.
func (r *Reconciler) readApproval(ctx context.Context, client *repository.Client, change engine.Change, policy gating.Policy, in *note.Input) (known bool, err error) {
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err == nil && policy.ReviewRules {
		err = client.FetchHead(ctx, change.Number, change.Head)
	}
	if err != nil {
		return false, err
	}
	who, whoErr := r.addAuthors(ctx, client, change, policy, tip, &in.Ask)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(whoErr, err); err != nil {
		return false, err
	}
	plan := &in.Report
	facts := gate.Facts{Owners: gate.Owners{Needs: plan.Approval.Needs, Asked: gate.Record{Sources: plan.Sources, Head: plan.Head, Base: in.BaseTip}}}
	v, err := gating.Decide(ctx, snap, project.LedgerPrefix(plan.Member), gating.Query(r.Stage, policy, plan.Op, plan.Digest), who, facts)
	if plan.Approval = report.ApprovalOf(v); policy.Env.MergeApproves {
		plan.Approval = plan.Approval.OrByMerge()
	}
	if err != nil || v.Basis == nil || policy.Env.MergeApproves && !v.Open {
		return err == nil, err
	}
	hasQuorum := v.Open || v.Code == gate.CodeNoOwner || v.Code == gate.CodeDenied
	if plan.Sources != "" && v.Basis.Sources != "" {
		return hasQuorum && v.Basis.Sources == plan.Sources, nil
	}
	return hasQuorum && v.Basis.Head == change.Head, nil
}

// restate updates the approval in a job's note and status, and what blocks its roots.
func (r *Reconciler) restate(ctx context.Context, client *repository.Client, change engine.Change, b repository.Bound, at place) error {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	lines, linesErr := gateLines(ctx, client, at.Member, project.OpPull(change.Number, at.Member))
	held, err := heldAt(snap, at)
	if err := errors.Join(linesErr, err); err != nil || len(lines) == 0 && !everHeld(held) {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	if err != nil {
		return err
	}
	posted, err := recording.NoteAmong(ctx, client, comments, at.Env.Name, at.Member)
	all := note.ParseShown(posted.Body)
	if err != nil || len(all) == 0 || all[len(all)-1].Head != change.Head {
		return err // a plan job is about to replace the note
	}
	shown := all[len(all)-1]
	policy, err := inForce(ctx, client, gating.PolicyOf(b.Declaration, at.Env), at.Member)
	if err != nil {
		return err
	}
	in := r.planNote(client.Repo, change, policy, Plan{BaseTip: shown.Base, Report: report.Report{
		Stage: report.Plan, Status: report.Planned, Env: at.Env.Name, Member: at.Member,
		Op: project.OpPull(change.Number, at.Member), Gate: at.Env.Gate, Digest: shown.Digest, Head: shown.Head,
	}})
	in.Report.Sources, in.Held, in.Story = shown.Sources, held, note.ParseStory(posted.Body)
	body := posted.Body
	if in.Report.Approval.Needs = note.ParseNeeds(body); len(lines) > 0 && in.Report.Approval.Needs != nil {
		if body, err = r.restateApproval(ctx, client, change, policy, at, in, body); err != nil {
			return err
		}
	}
	if body = note.RestateHeld(body, in); body != posted.Body {
		_, err = client.Forge.EditNote(ctx, client.Repo, change.Number, posted.Ref.ID, body)
	}
	return err
}

// restateApproval returns a note with the current approval. It sets the status first, because an
// unchanged note is what makes the next read try again.
func (r *Reconciler) restateApproval(ctx context.Context, client *repository.Client, change engine.Change, policy gating.Policy, at place, in note.Input, posted string) (string, error) {
	known, err := r.readApproval(ctx, client, change, policy, &in)
	if known && err == nil {
		err = (&objections{Reconciler: r, client: client, number: change.Number}).addTo(ctx, &in)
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
	s.Context, s.State, s.Description = name, forges.StatusSuccess, "planned: plan "+in.Report.Digest.Short()+" is approved"
	if in.Report.Approval.Status != report.Approved {
		if s.Description = "waits for approval of plan " + in.Report.Digest.Short(); at.Env.BlockMerge {
			s.State = forges.StatusPending
		}
	}
	state, description := note.WithObstacles(in, string(s.State), s.Description)
	s.State, s.Description = forges.StatusState(state), description
	return body, errors.Join(client.Forge.SetStatus(ctx, client.Repo, change.Head, s), r.combineAfter(ctx, client, change, at))
}

// updateJobNote is restate for a server, whose environment may have just moved to CI.
func (r *Reconciler) updateJobNote(ctx context.Context, client *repository.Client, change engine.Change, v view) error {
	err := posting.RetireOwn(ctx, r.Poster, client, change.Number, v.note.Marker, "This environment has moved to CI. Its next job writes a new note.")
	if err != nil || change.State != engine.Open || v.former {
		return err
	}
	b, _, err := r.placesOf(ctx, client, change.BaseBranch)
	if err == nil {
		err = r.restate(ctx, client, change, b, v.at)
	}
	if !posting.IsRejection(err) {
		return err
	}
	return r.Poster.Once(ctx, client, change.Number, fmt.Sprintf("%sjob-note:%d -->", repository.CommentMarker, change.Number),
		"The CI job's note may not show the current approval: "+note.Inline(err.Error())+". Give the job a `CHANT_FORGE_TOKEN` of the server's account.\n")
}
