package publish

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// showCombined sets the status that sums up the plans in all environments of each workspace project. It cannot succeed while
// a view is missing.
func (w Writer) showCombined(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, complete bool) (err error) {
	byProject := map[string][]place{}
	known := map[string]pullview.Status{}
	current := slices.ContainsFunc(views, func(v pullview.View) bool { return !v.Former })
	for _, v := range views {
		if v.At.WithEnv && (!v.Former || !current) {
			byProject[v.At.Project] = append(byProject[v.At.Project], v.At)
			if len(v.Statuses) > 0 && v.Statuses[0].Stage == project.StagePlan && (complete || v.Statuses[0].State != note.Success) {
				known[v.At.Context(project.StagePlan)] = v.Statuses[0]
			}
		}
	}
	for _, places := range byProject {
		if slices.ContainsFunc(places, func(at place) bool { return known[at.Context(project.StagePlan)].State != "" }) {
			err = errors.Join(err, w.combine(ctx, client, change, places, known, slices.ContainsFunc(views, func(v pullview.View) bool { return v.Declined })))
		}
	}
	return err
}

// CombineAfter updates the combined status after that of one environment was set.
func (w Writer) CombineAfter(ctx context.Context, client *repository.Client, change engine.Change, at place) error {
	if !at.WithEnv {
		return nil
	}
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return err
	}
	b, err := client.BoundFor(ctx, tip, change)
	if err != nil {
		return err
	}
	var places []place
	for _, env := range b.EnvsOf(change.BaseBranch, w.DefaultEnv) {
		places = append(places, place{Env: env, Project: at.Project, WithEnv: true})
	}
	if len(places) < 2 {
		return nil
	}
	return w.combine(ctx, client, change, places, nil, false)
}

// combine posts the worst plan status among the environments of one workspace project. It reads those that it does not
// know from the forge. Other jobs write at the same time, so it then checks its own write.
func (w Writer) combine(ctx context.Context, client *repository.Client, change engine.Change, places []place, known map[string]pullview.Status, declined bool) (err error) {
	sha := change.Head
	shared := false
	combined := pullview.CombinedPlace(places[0])
	read := func(at place) pullview.Status {
		if s, found := known[at.Context(project.StagePlan)]; found {
			return s
		}
		s, readErr := client.Forge.Status(ctx, client.Repo, sha, at.Context(project.StagePlan))
		shared = true
		if readErr != nil && !hosting.IsRejection(readErr) {
			err = readErr
		}
		return pullview.Status{Stage: project.StagePlan, State: string(s.State), Description: s.Description}
	}
	const maxWrites = 3
	for range maxWrites {
		want := worstStatus(places, read)
		if !shared {
			return w.ShowStatuses(ctx, client, change, pullview.View{At: combined, Statuses: []pullview.Status{want}, Declined: declined})
		}
		if err := hosting.ForgetStatus(ctx, w.Poster, client, sha, combined.Context(want.Stage)); err != nil {
			return err
		}
		if posted := read(combined); err != nil || posted == want {
			return err
		}
		uncached := hosting.Poster{Posts: hosting.NoPosts{}, Warn: w.Poster.Warn}
		if err := uncached.Status(ctx, client, sha, forges.Status{Context: combined.Context(want.Stage), State: forges.StatusState(want.State), Description: want.Description}); err != nil {
			return err
		}
	}
	return nil
}

// worstStatus returns the first failure, or else the first pending status. One that asks for an approval comes last,
// because an approval would not count in the environments that are not planned yet.
func worstStatus(places []place, of func(place) pullview.Status) pullview.Status {
	var waits, approvals []pullview.Status
	for _, at := range places {
		s := of(at)
		if s.State == "" {
			s.State = note.Pending
			s.Description = "not planned yet"
		}
		asks := strings.Contains(s.Description, "approv") // only the text of another job's status is known
		s.Description = note.Description("in " + at.Env.Name + ", " + s.Description)
		switch {
		case s.State == note.Success:
		case s.State != note.Pending:
			return pullview.Status{Stage: project.StagePlan, State: note.Failure, Description: s.Description}
		case asks:
			approvals = append(approvals, s)
		default:
			waits = append(waits, s)
		}
	}
	if pending := slices.Concat(waits, approvals); len(pending) > 0 {
		return pending[0]
	}
	return pullview.Status{Stage: project.StagePlan, State: note.Success, Description: "see the status of each environment"}
}
