package publish

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// SaveStandings stores the state of a merged pull request in each environment and project, and reports whether it was
// waiting before.
func (w Writer) SaveStandings(ctx context.Context, repo engine.Repo, change engine.Change, fingerprint string, views []pullview.View) (waited bool, _ error) {
	before, err := pullview.StandingsFact(change.Number).Load(ctx, w.Facts, repo)
	if err != nil {
		return false, err
	}
	now := pullview.Standings{Branch: change.BaseBranch, Facts: fingerprint}
	for _, v := range views {
		now.Entries = append(now.Entries, mergestatus.Entry{Place: hosting.PlaceOf(v.At), Standing: v.Standing, Merge: cmp.Or(v.Commit, change.MergeCommit), Pull: change.Number})
	}
	return before.Waits(), pullview.StandingsFact(change.Number).SaveIfChanged(ctx, w.Facts, repo, now)
}

func (w Writer) saveStates(ctx context.Context, repo engine.Repo, change engine.Change, views []pullview.View, before []pullview.PullState, form project.Combined) error {
	states := make([]pullview.PullState, 0, len(views))
	for _, v := range views {
		state := pullview.PullState{
			Env: v.At.Env.Name, Project: v.At.Project, WithEnv: v.At.WithEnv, Head: change.Head, BaseBranch: change.BaseBranch,
			Verdict: note.Verdict(v.Note), PlanID: v.Plan.ID, RunID: v.RunID, Done: v.Done, Former: v.Former, Execution: v.At.Env.Execution,
			Superseded: v.Standing.State == mergestatus.Superseded, Result: v.Standing.State, Unconfirmed: v.Standing.Unconfirmed, Row: v.Row, Resumable: v.Resumable(),
		}
		if len(v.Statuses) > 0 {
			state.Status = v.Statuses[0].Description
		}
		if change.State == engine.Open {
			state.Planning = v.Plan.ID == 0 && v.Note.LogURL != ""
			state.Gate = pullview.AskedGate(v.Note)
		}
		states = append(states, state.Completed()) // Completed, to compare equal with stored states
	}
	for _, old := range before {
		if _, found := pullview.StateAt(states, old.Env, old.Project); !found {
			states = append(states, old)
		}
	}
	for i := range states {
		states[i].Title = change.Title
		states[i].Author = change.Author.Login
		states[i].Combined = form
		states[i].Fork = change.Fork
		states[i].Closed = change.State != engine.Open
	}
	if slices.Equal(states, before) {
		return nil
	}
	return pullview.StatesFact(change.Number).Save(ctx, w.Facts, repo, states)
}
