package publish

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// ShowMerged replaces the successful apply status from before the merge, in the environments that have no view.
func (w Writer) ShowMerged(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, before []pullview.PullState) (err error) {
	s := pullview.Status{Stage: project.StageApply, State: note.Pending, Description: "merged; its state could not be read yet, retrying"}
	for _, state := range before {
		if !state.Closed && !state.Former && !slices.ContainsFunc(views, func(v pullview.View) bool { return v.IsAt(state.Env, state.Project) }) {
			err = errors.Join(err, w.SetPullStatus(ctx, client, change, pullview.PlaceOf(state), s))
		}
	}
	return err
}

// ReplaceStatus sets a status that a CI job has set, and that the stored posts therefore do not know.
func ReplaceStatus(ctx context.Context, client *repository.Client, sha string, s forges.Status) error {
	s.Description = client.Repo.Instance.ShortenBy(s.Description)
	return client.Forge.SetStatus(ctx, client.Repo, sha, s)
}

// ShowStatuses sets a view's statuses on the head of its pull request.
func (w Writer) ShowStatuses(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View) error {
	var names []string
	own := map[string]Claim{}
	for _, s := range v.Statuses {
		name := v.At.Context(s.Stage)
		names = append(names, name)
		own[name] = claimOf(v, s)
	}
	return w.ClaimStatuses(ctx, client, change, names, own)
}

func claimOf(v pullview.View, s pullview.Status) Claim {
	approval := v.Note.Report.Approval
	asks := approval.Status == report.Changed || len(approval.Missing) > 0
	return Claim{
		State: s.State, Description: s.Description, URL: cmp.Or(v.Note.RunURL, v.Note.LogURL), Declined: v.Declined || v.Former,
		Asks: asks && isPlanned(s),
	}
}

func isPlanned(s pullview.Status) bool {
	return s.Stage == project.StagePlan && s.State == note.Success
}
