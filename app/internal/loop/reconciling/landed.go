package reconciling

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// standIns has, by name, the last apply statuses that a merge queue's commit was given in place of a run's.
// The first one succeeded only for the queue. Once the commit has landed, they follow its pull request
// until something else sets that status.
type standIns map[string][]forges.Status

func standInsTarget(sha string) string { return "status:" + sha + ":queued" }

// setStandIns sets the statuses that nothing else has set. They are stored first, so a crash leaves none behind.
func (r *Reconciler) setStandIns(ctx context.Context, client *repository.Client, sha string, known standIns, want func(name string) status) (err error) {
	for _, name := range slices.Sorted(maps.Keys(known)) {
		s := want(name)
		next := forges.Status{Context: name, State: forges.StatusState(s.state), Description: s.description}
		own, readErr := posting.LastStatusIn(ctx, r.Poster, client.Repo, sha, name, known[name])
		if readErr != nil || !own {
			err = errors.Join(err, readErr)
			continue
		}
		if !slices.Contains(known[name], next) {
			known[name] = append(known[name], next)
			if err := posting.Save(ctx, r.Poster.Posts, client.Repo, standInsTarget(sha), known); err != nil {
				return err
			}
		}
		err = errors.Join(err, r.Poster.Status(ctx, client, sha, next))
	}
	return err
}

// resetLanded ends the success that a merge queue's commits have, as soon as they are on the branch.
func (r *Reconciler) resetLanded(ctx context.Context, client *repository.Client, unrecorded map[string][]git.Commit) error {
	for _, c := range slices.Concat(slices.Collect(maps.Values(unrecorded))...) {
		known, err := posting.Load[standIns](ctx, r.Poster.Posts, client.Repo, standInsTarget(c.SHA))
		if err == nil && !known.landed() {
			err = r.setStandIns(ctx, client, c.SHA, known, func(string) status {
				return status{project.StageApply, note.Pending, "merged; its plan is being recorded"}
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// landed reports whether every status has been replaced once.
func (s standIns) landed() bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(s)), func(given []forges.Status) bool { return len(given) < 2 })
}

// showLanded gives a merge queue's commit the apply statuses of its merged pull request. A name that
// belongs to no place of the branch gets the worst of them.
func (r *Reconciler) showLanded(ctx context.Context, client *repository.Client, change engine.Change, views []view) error {
	known, err := posting.Load[standIns](ctx, r.Poster.Posts, client.Repo, standInsTarget(change.MergeCommit))
	if err != nil || len(known) == 0 || len(views) == 0 {
		return err
	}
	var places []place
	byName := map[string]status{}
	for _, v := range views {
		if len(v.statuses) > 0 {
			places = append(places, v.at)
			byName[v.at.Context(project.StageApply)] = v.statuses[0]
		}
	}
	return r.setStandIns(ctx, client, change.MergeCommit, known, func(name string) status {
		if s, found := byName[name]; found {
			return s
		}
		return worstStatus(places, func(at place) status { return byName[at.Context(project.StageApply)] })
	})
}
