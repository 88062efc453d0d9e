package cijob

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// JobResult is the note and status of a job's report.
type JobResult struct {
	Note note.Input
	view pullview.View
	// apply is nil for a plan.
	apply *applying.Apply
}

// PlanResult returns the result of a plan job. Without a forge, the note names no authors.
func (r Runner) PlanResult(ctx context.Context, client *repository.Client, number int, at repository.StatusPlace, policy guards.Policy, plan hosting.Plan) JobResult {
	change := engine.Change{Number: number, Head: plan.Head, BaseBranch: r.Job.Branch}
	in := r.read().PlanNote(client.Repo, change, policy, plan)
	in.NoChecks = gather.HasNoChecks(ctx, client, policy)
	in.Shown = nil
	if policy.ReviewRules && client.Forge != nil {
		current, err := client.Forge.Change(ctx, client.Repo, number)
		if err == nil && current.Head == plan.Head {
			_, err = r.read().AddAuthors(ctx, client, current, policy, plan.Report.Base, &in.Ask)
		}
		if err != nil {
			r.Job.Logf("warning: the note does not name the authors: %v", err)
		}
	}
	if err := r.addJobFacts(ctx, client, change, policy, plan, &in); err != nil {
		r.Job.Logf("warning: the note may not label inherited changes, or name requests for changes: %v", err)
	}
	if err := gather.AddOutlook(ctx, client, number, policy.Env, plan, nil, &in); err != nil {
		r.Job.Logf("warning: the note does not say what blocks this change: %v", err)
	}
	return JobResult{Note: in, view: pullview.PlanView(at, policy, plan, in)}
}

func (r Runner) addJobFacts(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, plan hosting.Plan, in *note.Input) error {
	if plan.Report.Status != report.Planned {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err == nil {
		err = r.read().AddInherited(ctx, snap, hosting.QuestionOf(plan, client, change, policy, nil), plan, in)
	}
	if err != nil || client.Forge == nil {
		return err
	}
	return (&gather.Objections{Reader: r.read(), Client: client, Number: change.Number}).AddTo(ctx, in)
}

// ApplyResult returns the result of an apply job.
func (r Runner) ApplyResult(repo engine.Repo, at repository.StatusPlace, a *applying.Apply) JobResult {
	v := r.read().RunView(repo, at, a.Policy, hosting.Run{Apply: a, Status: hosting.RunEnded})
	return JobResult{Note: v.Note, view: v, apply: a}
}

// Publish writes a job's note on pull requests, and its status on their heads and its own commit.
// The job's outcome does not depend on it, so failures are warnings.
func (r Runner) Publish(ctx context.Context, client *repository.Client, pulls []int, result JobResult) {
	in := result.Note
	var errs []error
	result.view.Note = in
	for _, number := range pulls {
		if in.Report.Stage == report.Apply {
			errs = append(errs, r.publishMerged(ctx, client, number, result.view, result.apply))
		} else {
			errs = append(errs, r.write().PublishNote(ctx, client, number, in))
		}
	}
	errs = append(errs, r.write().SetStatus(ctx, client, in.Report.Head, result.view.At, result.view.Statuses[0], in.RunURL))
	if in.Report.Stage == report.Apply {
		errs = append(errs, r.restateOpen(ctx, client))
	} else if len(pulls) > 0 {
		errs = append(errs, r.write().CombineAfter(ctx, client, engine.Change{Number: pulls[0], Head: in.Report.Head, BaseBranch: r.Job.Branch}, result.view.At))
	}
	for _, err := range slices.DeleteFunc(errs, func(err error) bool { return err == nil }) {
		r.Job.Logf("warning: %v", err)
	}
}

// publishMerged shows an apply on one pull request, unless its note is final.
func (r Runner) publishMerged(ctx context.Context, client *repository.Client, number int, whole pullview.View, a *applying.Apply) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil {
		return fmt.Errorf("pull request #%d cannot be read: %w", number, err)
	}
	if posted, err := client.Forge.FindNote(ctx, client.Repo, number, whole.Note.Marker); err == nil && note.IsFinal(posted.Body) {
		return nil
	}
	m, recordErr := mergeRecord(ctx, client, change, whole.At, a)
	v, err := r.read().ViewInRun(ctx, client, whole.At, a, m)
	if err != nil {
		return fmt.Errorf("the note of #%d is not updated: %w", number, errors.Join(recordErr, err))
	}
	v.Note.At = whole.Note.At
	v.Note.RunURL = whole.Note.RunURL
	v.Note.Warnings = whole.Note.Warnings
	v.Note.Story.Final = m != nil && v.Standing.State.Final()
	err = errors.Join(recordErr, r.write().PublishNote(ctx, client, number, v.Note), r.write().MentionOnStop(ctx, client, change, v))
	if change.Head != whole.Note.Report.Head { // otherwise the head already has the whole apply's status
		err = errors.Join(err, r.write().ShowStatuses(ctx, client, change, v))
	}
	return errors.Join(err, r.write().ResolveAlerts(ctx, client, number, alerts.Pull{Places: []alerts.Place{publish.AlertPlace(v, number)}}))
}

func mergeRecord(ctx context.Context, client *repository.Client, change engine.Change, at repository.StatusPlace, a *applying.Apply) (*record.Merge, error) {
	if i := slices.IndexFunc(a.Merges, func(m record.Merge) bool { return m.PR != nil && *m.PR == change.Number }); i >= 0 {
		return &a.Merges[i], nil
	}
	commit, commitErr := repository.MergeCommit(ctx, client, change)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(commitErr, err); err != nil {
		return nil, err
	}
	return repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
}
