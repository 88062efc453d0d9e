package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// ShowCheck creates one check run for all the plans of a head. A new plan or a waiver creates another.
func (w Writer) ShowCheck(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) {
	views = slices.DeleteFunc(slices.Clone(views), func(v pullview.View) bool { return v.Plan.ID == 0 })
	if len(views) == 0 {
		return
	}
	var notes []note.Input
	version := []string{change.Head}
	for _, v := range views {
		notes = append(notes, v.Note)
		version = append(version, fmt.Sprint(v.Plan.ID, v.Plan.PlannedAt.UnixMilli()))
	}
	title, failed := note.CheckTitle(notes)
	build := func() (forges.Check, error) {
		found, err := annotationsOf(ctx, client, change, views)
		return forges.Check{
			Number: change.Number, Failed: failed, Title: title, Summary: note.CheckSummary(notes, forges.MaxCheckSummary),
			URL: notes[0].LogURL, Annotations: found, PlanAgain: !change.Fork,
		}, err
	}
	err := w.createCheck(ctx, client, change.Head, hosting.PullFact[string]("check", change.Number), hosting.PostHash(append(version, title)...), build)
	w.leaveToSweep(ctx, client.Repo, fmt.Sprintf("creating the check run of #%d", change.Number), err)
}

// ShowQueueCheck passes the check run on a merge queue's commit, in case a branch protection requires it.
func (w Writer) ShowQueueCheck(ctx context.Context, client *repository.Client, sha string) {
	err := w.createCheck(ctx, client, sha, hosting.NewFact[string]("queue-check", sha), sha, func() (forges.Check, error) {
		return forges.Check{Title: "In the merge queue", Summary: "This commit is " + InQueue + "."}, nil
	})
	w.leaveToSweep(ctx, client.Repo, "creating the check run of a merge queue", err)
}

// createCheck creates a version of a check run once, if the forge allows it. A lost response
// causes a duplicate, which the forge hides.
func (w Writer) createCheck(ctx context.Context, client *repository.Client, sha string, fact hosting.Fact[string], version string, build func() (forges.Check, error)) error {
	writer, can := client.Forge.(forges.CheckWriter)
	if !can {
		return nil
	}
	if last, err := fact.Load(ctx, w.Facts, client.Repo); err != nil || last == version {
		return err
	}
	if granted, err := writer.CanWriteChecks(ctx); err != nil || !granted {
		return err
	}
	check, err := build()
	if err == nil {
		err = writer.CreateCheck(ctx, client.Repo, sha, check)
	}
	// Invalid content is not sent again.
	if _, invalid := errors.AsType[*forges.Rejected](err); err != nil && !invalid {
		return err
	}
	return errors.Join(err, fact.Save(ctx, w.Facts, client.Repo, version))
}

// annotationsOf returns the errors of some plans. Their line numbers are those of the merge result,
// so it leaves out files that are different in the head.
func annotationsOf(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) (all []forges.Annotation, _ error) {
	tip := views[len(views)-1].Plan.BaseTip
	var reports []report.Report
	for _, v := range views {
		if v.Plan.BaseTip == tip {
			reports = append(reports, v.Plan.Report)
		}
	}
	found := report.Annotations(reports)
	if len(found) == 0 {
		return nil, nil
	}
	planned, err := client.PlannedCommit(ctx, change.Number, tip, change.Head)
	if err != nil || planned == "" {
		return nil, err
	}
	var paths []string
	for _, e := range found {
		paths = append(paths, e.Path)
	}
	inHead, headErr := client.Clone.ObjectIDs(ctx, change.Head, paths...)
	inPlan, err := client.Clone.ObjectIDs(ctx, planned, paths...)
	for _, e := range found {
		if id := inHead[e.Path]; id != "" && id == inPlan[e.Path] && len(all) < forges.MaxAnnotations {
			all = append(all, forges.Annotation{Path: e.Path, Line: e.Line, Title: note.Annotation(e.Summary, 200), Message: note.Annotation(e.Detail, 1500)})
		}
	}
	return all, errors.Join(headErr, err)
}
