package recording

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// SourcesMoved reports whether a plan is outdated by the base branch: merging its head into tip gives its members other
// sources, or other conflicts than its note lists.
func SourcesMoved(ctx context.Context, st *stage.Stage, q PullQuestion, head, tip string) (bool, error) {
	commit, conflicts, err := repository.PlannedMerge(ctx, q.Client, q.Number, tip, head)
	if err != nil {
		return false, err
	}
	_, noted, err := repository.PlannedMerge(ctx, q.Client, q.Number, planning.OriginOf(q.Plan.Shown).Base, head)
	if err != nil || !slices.Equal(conflicts, noted) {
		return err == nil, err
	}
	now, err := planning.NewRevisions(st, q.Client, q.Policy.Env, q.Project, q.Plan.Shown).At(ctx, commit)
	then := maps.Clone(q.Plan.Shown.Sources)
	delete(then, project.RulesMember) // RulesMoved compares the rules
	return !maps.Equal(now.Sources, then), err
}

// LastApplied returns the record of an environment's newest apply, or nil.
func LastApplied(snap *ledger.Snapshot, projectName, env string) (*record.Apply, error) {
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(projectName), env)
	return records.Applied, err
}

// AppliedSince reports whether an apply has changed what a plan was based on.
func AppliedSince(snap *ledger.Snapshot, projectName string, basis rootstate.PlanBasis, now time.Time) (bool, error) {
	prefix := project.LedgerPrefix(projectName)
	own, err := repository.ReadEnv(snap, prefix, basis.Env)
	if err != nil {
		return false, err
	}
	changes := map[string]record.LastChanges{}
	for _, env := range basis.Envs() {
		last, err := repository.ReadLastChanges(snap, prefix, env)
		if err != nil {
			return false, err
		}
		changes[env] = last
	}
	return basis.Outdated(&own, changes, now), nil
}
