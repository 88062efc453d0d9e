package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// combinedPlace names the status that sums up a project's environments.
func combinedPlace(at place) place { return place{Member: at.Member} }

// showCombined sets the combined plan status of each project. Views that are not complete cannot make it succeed.
func (r *Reconciler) showCombined(ctx context.Context, client *repository.Client, change engine.Change, views []view, complete bool) (err error) {
	byMember, known := map[string][]place{}, map[string]status{}
	current := slices.ContainsFunc(views, func(v view) bool { return !v.former })
	for _, v := range views {
		if v.at.WithEnv && (!v.former || !current) {
			byMember[v.at.Member] = append(byMember[v.at.Member], v.at)
			if len(v.statuses) > 0 && v.statuses[0].stage == project.StagePlan && (complete || v.statuses[0].state != note.Success) {
				known[v.at.Context(project.StagePlan)] = v.statuses[0]
			}
		}
	}
	for _, places := range byMember {
		if slices.ContainsFunc(places, func(at place) bool { return known[at.Context(project.StagePlan)].state != "" }) {
			err = errors.Join(err, r.combine(ctx, client, change, places, known, slices.ContainsFunc(views, func(v view) bool { return v.declined })))
		}
	}
	return err
}

// combineAfter updates the combined status after that of one environment was set.
func (r *Reconciler) combineAfter(ctx context.Context, client *repository.Client, change engine.Change, at place) error {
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
	for _, env := range b.EnvsOf(change.BaseBranch, r.DefaultEnv) {
		places = append(places, place{Env: env, Member: at.Member, WithEnv: true})
	}
	if len(places) < 2 {
		return nil
	}
	return r.combine(ctx, client, change, places, nil, false)
}

// combine posts the worst plan status of one project's places, and reads the unknown ones from the forge.
// Other jobs write at the same time, so it then checks its own write.
func (r *Reconciler) combine(ctx context.Context, client *repository.Client, change engine.Change, places []place, known map[string]status, declined bool) (err error) {
	sha, shared, combined := change.Head, false, combinedPlace(places[0])
	read := func(at place) status {
		if s, found := known[at.Context(project.StagePlan)]; found {
			return s
		}
		s, readErr := client.Forge.Status(ctx, client.Repo, sha, at.Context(project.StagePlan))
		if shared = true; readErr != nil && !posting.IsRejection(readErr) {
			err = readErr
		}
		return status{project.StagePlan, string(s.State), s.Description}
	}
	const maxWrites = 3
	for range maxWrites {
		want := worstStatus(places, read)
		if !shared {
			return r.showStatuses(ctx, client, change, view{at: combined, statuses: []status{want}, declined: declined})
		}
		if err := posting.ForgetStatus(ctx, r.Poster, client, sha, combined.Context(want.stage)); err != nil {
			return err
		}
		if posted := read(combined); err != nil || posted == want {
			return err
		}
		uncached := posting.Poster{Posts: posting.NoPosts{}, Warn: r.Poster.Warn}
		if err := uncached.Status(ctx, client, sha, forges.Status{Context: combined.Context(want.stage), State: forges.StatusState(want.state), Description: want.description}); err != nil {
			return err
		}
	}
	return nil
}

func worstStatus(places []place, of func(place) status) status {
	worst := status{project.StagePlan, note.Success, "see the status of each environment"}
	for _, at := range places {
		s := of(at)
		if s.state == "" {
			s.state, s.description = note.Pending, "not planned yet"
		}
		s.description = note.Description("in " + at.Env.Name + ", " + s.description)
		if s.state != note.Success && s.state != note.Pending {
			return status{project.StagePlan, note.Failure, s.description}
		}
		if s.state == note.Pending && worst.state == note.Success {
			worst = s
		}
	}
	return worst
}
