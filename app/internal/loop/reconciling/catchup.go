package reconciling

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// caughtUpCommits bounds the commits whose statuses are read again, because each costs a request.
const caughtUpCommits = 50

// catchUp shows the ledger's last apply if the database lacks it, and reports whether it does. That happens after a database
// is lost or restored, and after an apply by another host. newest may be zero.
func (r *Reconciler) catchUp(ctx context.Context, client *repository.Client, at place, newest hosting.Run) (behind bool, _ error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	env, err := repository.ReadDeployed(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	if err != nil || env.Applied == nil {
		return false, err
	}
	behind, err = isBehind(ctx, client, at, newest, env.Applied.Commit)
	if err != nil || !behind {
		return false, err
	}
	overtaken := hosting.Overtaken{Run: newest.ID, Commit: env.Applied.Commit, Timestamp: env.Applied.Timestamp}
	if err := hosting.OvertakenFact(at.Env.Name, at.Project).SaveIfChanged(ctx, r.Facts, client.Repo, overtaken); err != nil {
		return true, err
	}
	fact := hosting.NewFact[string]("caught-up", at.Env.Name, at.Project)
	if shown, err := fact.Load(ctx, r.Facts, client.Repo); err != nil || shown == env.Applied.Commit {
		return true, err
	}
	if err := r.showRecorded(ctx, client, snap, at, *env.Applied, newest); err != nil {
		return true, err
	}
	return true, fact.Save(ctx, r.Facts, client.Repo, env.Applied.Commit)
}

// isBehind reports whether a run is from before the apply of a commit. One that is running catches up
// when its job resumes it.
func isBehind(ctx context.Context, client *repository.Client, at place, run hosting.Run, applied string) (bool, error) {
	switch {
	case run.Apply == nil:
		return true, nil
	case run.Status == hosting.RunRunning:
		return false, nil
	case run.Apply.Report.Head == applied:
		return !hosting.HasSucceeded(run) && run.Apply.Correction == nil, nil
	}
	line, err := hosting.MainlineAt(client, nil, at).Of(ctx, at.Env.Branch)
	return repository.Older(line, run.Apply.Report.Head, applied), err
}

// showRecorded replaces the unfinished statuses of an apply's commits, and has their pull requests shown again.
func (r *Reconciler) showRecorded(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, done record.Apply, newest hosting.Run) error {
	posted, err := r.write().ApplyState(ctx, client, done.Commit, at)
	if err != nil || posted == "" { // no server has set its status, so leave it alone
		return err
	}
	if posted != note.Success { // an unfinished status means that it was not announced either
		if err := r.announceRecorded(ctx, client.Repo, snap, at, done.Commit, newest); err != nil {
			return err
		}
	}
	line, err := hosting.MainlineAt(client, snap, at).Walk(ctx, done.Commit, git.Walk{Max: caughtUpCommits, Stop: done.Base})
	for i := 0; i < len(line) && err == nil; i++ {
		commit := line[i].SHA
		s := pullview.Status{Stage: project.StageApply, State: note.Success}
		stale := posted != note.Success || r.HasCombinedStatus(at) && at.WithEnv // a combined status needs each environment's result
		if i == 0 {
			s.Description, err = recordedDescription(snap, at, commit)
		} else {
			posted, err = r.write().ApplyState(ctx, client, commit, at)
			stale = posted == note.Pending
		}
		if err == nil && stale && i > 0 {
			var overtaken mergestatus.Overtaken
			overtaken, err = r.Reader().ReadOvertaken(ctx, client, at, commit, done.Commit)
			s.Description = overtaken.Status(done.Commit).Summary
		}
		if err == nil && stale {
			err = r.write().SetStatus(ctx, client, commit, at, s, "")
		}
		m, readErr := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
		err = errors.Join(err, readErr)
		if err == nil && m != nil && m.PR != nil {
			err = r.Queue.Raise(ctx, client.Repo, hosting.PullOf(*m.PR))
		}
	}
	return err
}

func (r *Reconciler) announceRecorded(ctx context.Context, repo engine.Repo, snap *ledger.Snapshot, at place, commit string, newest hosting.Run) error {
	prefix := project.LedgerPrefix(at.Project)
	env, err := repository.ReadEnv(snap, prefix, at.Env.Name)
	if err != nil || env.Attempted() != commit {
		return err
	}
	if newest.Apply != nil && newest.Apply.Token == env.Attempt.Token { // the database has this run
		return nil
	}
	changes, err := repository.ReadRunChanges(snap, prefix, at.Env.Name, commit, env.Attempt.Token)
	if err != nil {
		return err
	}
	return r.Queue.AnnounceRecorded(ctx, repo, at.Project, env.Attempt.Token, changes)
}

// recordedDescription names the roots that the runs of a commit have changed.
func recordedDescription(snap *ledger.Snapshot, at place, commit string) (string, error) {
	runs, err := repository.ReadChanges(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
	var roots []string
	for _, run := range runs {
		for _, root := range run.Roots {
			if root.Outcome == record.OutcomeApplied && !slices.Contains(roots, root.Root) {
				roots = append(roots, root.Root)
			}
		}
	}
	if len(roots) == 0 {
		return pullview.NothingToApply, err
	}
	return note.Description("applied: " + strings.Join(roots, ", ")), err
}

// WasAnnounced reports whether the end of a resumed apply was announced before the database was restored.
// Its final status tells, because a server queues both together.
func (r *Reconciler) WasAnnounced(ctx context.Context, client *repository.Client, a *applying.Apply) (bool, error) {
	if !applying.CaughtUp(a) {
		return false, nil
	}
	_, places, err := r.PlacesOf(ctx, client, a.Branch)
	i := slices.IndexFunc(places, func(at place) bool { return at.Env.Name == a.Report.Env && at.Project == a.Project })
	if err != nil || i < 0 {
		return false, err
	}
	state, err := r.write().ApplyState(ctx, client, a.Report.Head, places[i])
	return state != "" && state != note.Pending, err
}
