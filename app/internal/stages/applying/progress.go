package applying

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

func (a *Apply) update(edit repository.EnvEdit) ledger.Decide {
	return repository.EnvUpdate(a.Prefix, a.Policy.Env.Name, edit)
}

// followRoots updates the ledger for roots that were renamed or are no longer declared, and for renamed environments.
// It writes at once, so that notes and other runs know the new names too.
func followRoots(ctx context.Context, a *Apply, in ApplyInput, session *planning.Session, left rootstate.LeftOut) error {
	follow := a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		for _, name := range session.Scope.Former {
			former, err := repository.ReadEnv(snap, a.Prefix, name)
			if err != nil {
				return nil, err
			}
			env.Inherit(former)
		}
		env.Follow(a.identities)
		a.Holds.Holds = env.Holds.Holds
		a.Holds.Running = env.Holds.Running
		if a.Correction != nil {
			a.Correction.Idle = env.States.Idle
		} else {
			a.States.Idle = env.States.Idle
			env.KeepLeft(left, a.identities)
		}
		return nil, nil
	})
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	if files, err := follow(snap); err != nil || len(files) == 0 || in.DryRun {
		return err
	}
	return repository.Pushed(in.Client.Ledger.Update(ctx, "Renamed or left-out roots", follow))
}

// claim records on the ledger that this apply has started, which keeps older commits from applying. It returns
// record.ErrTaken if a newer run has done so first.
func (ex *execution) claim(ctx context.Context) error {
	a := ex.apply
	return repository.Pushed(ex.in.Client.Ledger.UpdateFetched(ctx, "Apply attempt", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		trackSteps(a, env)
		if env.Owns(a.Token) || env.Continues(a.Token) {
			return changesFiles(a, snap, starting, gate.Timestamp(ex.Now()))
		}
		attempt := record.Attempt{
			Env: env.Name, Commit: a.State.Commit, Base: a.State.Base, Digest: a.State.Digest, Token: a.Token,
			StartedAt: gate.Timestamp(ex.Now()), Rounds: heldForRounds(a), ApprovedBy: earlierApprovers(a),
		}
		switch err := env.Claim(a.path(), attempt, a.Follows, repository.SHAs(ex.line), ex.in.overlap.tokens()...); {
		case errors.Is(err, record.ErrTaken):
			return nil, err
		case err != nil:
			return nil, &repository.Refusal{Message: err.Error()}
		}
		return changesFiles(a, snap, starting, gate.Timestamp(ex.Now()))
	})))
}

// storePause records what an apply has changed so far, when it leaves the rest to a later run.
func (ex *execution) storePause(ctx context.Context) error {
	a := ex.apply
	return repository.Pushed(ex.in.Client.Ledger.Update(ctx, "Apply paused", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		untrackSteps(a, env)
		return changesFiles(a, snap, paused, gate.Timestamp(ex.Now()))
	})))
}

// recordStops records why an apply that did not start has ended.
func (rn *runner) recordStops(ctx context.Context) error {
	a := rn.apply
	if a.decided == nil || a.Status == report.Nothing || WaveSkipped(a) || len(rn.in.overlap.Running) > 0 {
		return nil
	}
	return repository.Pushed(rn.in.Client.Ledger.Update(ctx, "Stopped members", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		env.After(a.facts(), rootstate.End{Stops: a.decided, Seen: a.Seen, Retry: a.Retry})
		_, confirmed, err := confirmUnknown(a, snap)
		return confirmed, err
	})))
}

// storeAttempt leaves on the ledger what the next apply needs to know about this one. complete
// reports that the commit will be recorded as applied.
func (ex *execution) storeAttempt(ctx context.Context, complete bool) error {
	a := ex.apply
	if complete && !a.byComponents() {
		return nil
	}
	end := a.end(ex.Now())
	if cancelled := runctl.Cancelled(ctx); cancelled != nil {
		end.Cancelled = cancelled.Error()
	}
	return repository.Pushed(ex.in.Client.Ledger.Update(ctx, "Apply attempt", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		untrackSteps(a, env)
		if env.Continues(a.Token) {
			return endBeside(a, snap, env, end)
		}
		if !env.Owns(a.Token) {
			return nil, nil
		}
		if a.byComponents() {
			env.Attempt.Rounds = heldForRounds(a)
		}
		if complete {
			return changesFiles(a, snap, ended, end.EndedAt)
		}
		env.Attempt.ApprovedBy = lists.Union(env.Attempt.ApprovedBy, usedApprovers(a))
		env.Attempt.Passed = passedCommands(a)
		return recordPart(a, snap, env, end)
	})))
}

// recordPart records how far an apply has got with the roots that it has not handed over, without counting its commit
// as applied.
func recordPart(a *Apply, snap *ledger.Snapshot, env *rootstate.Env, end rootstate.End) ([]ledger.File, error) {
	facts := a.facts()
	own := env.Own(facts, a.Token)
	behind := slices.Sorted(maps.Keys(facts.Left(end)))
	finished := slices.DeleteFunc(lists.Without(a.State.Order, behind), func(name string) bool { return !own(name) })
	env.After(facts, end)
	part, err := a.strategy().partFiles(a, snap, finished, behind, end.EndedAt)
	if end.Cancelled == "" {
		reportCancelledSteps(a, env.Holds.Stopped)
	}
	at := ended
	if len(end.Reserved) > 0 {
		at = starting
	}
	changes, changesErr := changesFiles(a, snap, at, end.EndedAt)
	return append(part, changes...), errors.Join(err, changesErr)
}

// planFiles returns the files of the plan that an apply record names.
func planFiles(a *Apply, snap *ledger.Snapshot, via string) ([]ledger.File, error) {
	if via == record.ViaNothing || len(a.Set.Members) == 0 {
		return nil, nil
	}
	stored := a.strategy().recordedPlan(a, snap)
	files, _, err := guards.ApprovalFiles(a.Prefix, stored.Document, stored.Shown())
	return files, err
}

// writeApplied records that every root is up to date, and stores the plan. It does nothing if that is already recorded.
// held is the apply's lease, which it may release, or nil.
func writeApplied(ctx context.Context, st *stage.Stage, client *repository.Client, a *Apply, line []git.Commit, via string, held *stage.SharedLease) error {
	end, token := a.end(st.Now()), a.Token
	known, err := client.Ledger.Offline(ctx) // needed to tell which plans were withheld as showing a secret
	if err != nil {
		return err
	}
	done := applyRecord(a, known, via, end.EndedAt)
	end.Record = &done
	if via == record.ViaNothing { // an empty apply never recorded an attempt
		token = ""
	}
	return repository.Pushed(held.WriteLast(ctx, client.Ledger, "Apply record", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		untrackSteps(a, env)
		if env.Continues(a.Token) { // an apply of a newer commit is running, and will write the record
			return endBeside(a, snap, env, a.end(st.Now()))
		}
		files, err := recordFiles(a, snap, done, *env)
		changes, changesErr := changesFiles(a, snap, ended, end.EndedAt)
		if err := errors.Join(err, changesErr); err != nil || len(files) == 0 {
			env.Ran(end.Ran)
			return changes, err
		}
		if err := env.Fence(done.Commit, repository.SHAs(line), token); err != nil {
			return nil, &repository.Refusal{Message: err.Error()}
		}
		env.After(a.facts(), end)
		plan, err := planFiles(a, known, via)
		return slices.Concat(files, changes, plan), err
	})))
}

// recordFiles returns the file that records an apply or a correction, or none if the ledger has it.
func recordFiles(a *Apply, snap *ledger.Snapshot, done record.Apply, env rootstate.Env) ([]ledger.File, error) {
	switch {
	case a.Correction.repair() != nil: // a repair's result is stored in the repair's own record
		return nil, nil
	case a.Correction != nil:
		return correctionFiles(a, snap, done)
	case env.IsApplied(done.Commit):
		return nil, nil
	}
	return []ledger.File{{Path: record.AppliesPath(a.Prefix, done.Env, done.Commit), Content: done.JSON()}}, nil
}
