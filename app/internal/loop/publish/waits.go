package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

// SaveWaits stores why a merged pull request waits, and tells people of the reasons that need them. Unless the views
// are complete, the stored reasons of other environments stay.
func (w Writer) SaveWaits(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, complete bool) error {
	before, err := pullview.UnappliedFact(change.Number).Load(ctx, w.Facts, client.Repo)
	if err != nil {
		return err
	}
	mergedAt := cmp.Or(change.MergedAt, w.Now()).UTC()
	if len(before) > 0 {
		mergedAt = before[0].MergedAt
	}
	var now []pullview.Unapplied
	for _, v := range views {
		recordedOnly := v.At.Env.DeclaredAt != "" && !v.At.Env.ApplyOnMerge && w.Job == nil
		if v.Done || recordedOnly {
			continue
		}
		u := pullview.Unapplied{Env: v.At.Env.Name, Project: v.At.Project, Reason: v.Standing.Reason, Status: v.Standing.Summary, Title: change.Title, MergedAt: mergedAt}
		if !slices.ContainsFunc(before, func(old pullview.Unapplied) bool {
			return old.Env == u.Env && old.Project == u.Project && old.Reason == u.Reason
		}) {
			err = errors.Join(err, w.announceWait(ctx, client, change, v, u))
		}
		now = append(now, u)
	}
	for _, old := range before {
		if !complete && !slices.ContainsFunc(views, func(v pullview.View) bool { return v.IsAt(old.Env, old.Project) }) {
			now = append(now, old)
		}
	}
	if err != nil || slices.Equal(now, before) {
		return err
	}
	return pullview.UnappliedFact(change.Number).Save(ctx, w.Facts, client.Repo, now)
}

// announceWait mentions the author once if checks have failed or are missing, because editing the note notifies nobody. If
// the reason for a wait is unknown, it notifies the operator.
func (w Writer) announceWait(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, u pullview.Unapplied) error {
	if u.Reason == mergestatus.ReasonChecksFailed || u.Reason == mergestatus.ReasonChecksMissing {
		marker := fmt.Sprintf("%schecks:%d:%s -->", repository.CommentMarker, change.Number, u.Reason)
		return w.alert(ctx, client, change.Number, marker, note.Mention(responsible(change))+": this change is not applied. "+v.Standing.Details)
	}
	if u.Reason != mergestatus.ReasonUnknown {
		return nil
	}
	w.Fault(ctx, fmt.Errorf("#%d is merged and green, no apply in %s includes it, and none is due", change.Number, u.Env))
	return w.Queue.AnnounceStall(ctx, client.Repo, change.Number, change.MergeCommit, u.Env, u.Project)
}
