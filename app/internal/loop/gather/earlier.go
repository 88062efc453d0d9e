package gather

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// maxAwaited bounds the merges that are read of an earlier environment. The note names only one.
const maxAwaited = 3

// readEarlier reads the environments that must apply before this one, and the merges that are stuck there.
func (b *branchFacts) readEarlier(ctx context.Context, m *merge) error {
	awaited := m.facts.Awaited()
	for _, env := range slices.Sorted(maps.Keys(awaited)) {
		i := slices.IndexFunc(b.places, func(at place) bool { return at.Env.Name == env && at.Project == m.at.Project })
		if i < 0 {
			continue
		}
		earlier, err := b.readEarlierEnv(ctx, m, b.places[i], awaited[env])
		if err != nil {
			return err
		}
		m.facts.Earlier = append(m.facts.Earlier, earlier)
	}
	return nil
}

func (b *branchFacts) readEarlierEnv(ctx context.Context, m *merge, at place, commits []string) (mergestatus.Earlier, error) {
	branch := m.change.BaseBranch
	earlier := mergestatus.Earlier{Env: at.Env.Name, Branch: branch, Status: b.StatusName(at, project.StageApply)}
	env, err := repository.ReadEnv(b.snap, m.prefix(), at.Env.Name)
	if err != nil {
		return earlier, nil //nolint:nilerr // an apply reports an invalid record
	}
	earlier.Missing, err = missingOn(ctx, b.client, b.snap, at, branch, env)
	if err != nil || earlier.Missing != "" {
		return earlier, err
	}
	earlier.Whole, err = b.stoppedWhole(ctx, at)
	if err != nil {
		return earlier, err
	}
	merges, err := m.unappliedIn(ctx, at, commits)
	merges = mergestatus.MostTelling(merges, env.Holds.Stopped, maxAwaited)
	if r := rootstate.Unapproved(&env.States); r != nil {
		earlier.Rewrite = r.Commit
		merges = []record.Merge{{Commit: r.Commit}}
	}
	for _, held := range merges {
		earlier.Commits = append(earlier.Commits, held.Commit)
		isRead := func(other *merge) bool {
			return other.facts.Place == hosting.PlaceOf(at) && other.facts.Commit == held.Commit
		}
		if err != nil || slices.ContainsFunc(slices.Concat(b.merges, b.awaited), isRead) {
			continue
		}
		var other *merge
		other, err = b.read(ctx, engine.Change{Number: *cmp.Or(held.PR, new(0)), BaseBranch: branch, MergeCommit: held.Commit}, at, true)
		if err == nil {
			b.awaited = append(b.awaited, other)
		}
	}
	return earlier, err
}

// stoppedWhole returns an environment's newest run if that applies all roots together and has stopped, or nil.
func (b *branchFacts) stoppedWhole(ctx context.Context, at place) (whole *mergestatus.Run, _ error) {
	if b.ByJob(at) {
		return whole, nil
	}
	run, found, err := b.Store.NewestRun(ctx, b.client.Repo, at.Env.Name, at.Project)
	if err == nil && found && hosting.HasStopped(run) && !run.Apply.Policy.Env.ByRoot {
		facts, _ := b.wholeRun(b.client.Repo, at, guards.PolicyOf(b.declaration, at.Env), run)
		whole = &facts
	}
	return whole, err
}

// unappliedIn returns the records of those commits that another environment has yet to apply.
func (m *merge) unappliedIn(ctx context.Context, at place, commits []string) (merges []record.Merge, _ error) {
	line, err := hosting.MainlineAt(m.client, m.snap, at).Of(ctx, m.change.BaseBranch)
	if err != nil {
		return nil, err
	}
	for _, commit := range commits {
		there, thereErr := repository.ReadMerge(m.snap, m.prefix(), at.Env.Name, commit)
		here, hereErr := repository.ReadMerge(m.snap, m.prefix(), m.at.Env.Name, commit)
		applied, err := repository.FirstWith(m.snap, m.prefix(), at.Env.Name, line, commit)
		if err := errors.Join(thereErr, hereErr, err); err != nil {
			return nil, err
		}
		untouched := there != nil && there.Status == string(report.Nothing) && len(there.Changed) == 0
		if known := cmp.Or(there, here); known != nil && applied == nil && !untouched {
			merges = append(merges, *known)
		}
	}
	return merges, nil
}
