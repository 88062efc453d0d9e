package recording

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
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

// AppliedSince reports whether an apply changed one of a plan's members after planning began. It ignores an apply dated
// after now, or a clock that runs ahead would outdate every plan.
func AppliedSince(ctx context.Context, snap *ledger.Snapshot, q PullQuestion, planned, now time.Time) (bool, error) {
	started := cmp.Or(planning.OriginOf(q.Plan.Shown).Started, planned)
	env, err := repository.ReadEnv(snap, q.prefix(), q.Policy.Env.Name)
	if err != nil {
		return false, err
	}
	for member := range q.Plan.Shown.Sources { // apply records omit failed members, so check those too
		if at := env.FailedAt(member); at.After(started) && !at.After(now) {
			return true, nil
		}
	}
	applies, err := appliesSince(ctx, snap, q, env, started)
	for _, a := range applies {
		if a.Via == record.ViaNothing || a.Digest.IsZero() {
			continue
		}
		if ended := endOf(&a); !ended.After(started) || ended.After(now) {
			continue
		}
		side, err := guards.ApprovedSide(snap, q.prefix(), a.Digest, "")
		if err != nil || side.Doc == nil || slices.ContainsFunc(side.Doc.Members, func(m changeset.Member) bool {
			return q.Plan.Shown.Sources[m.Member] != "" && !cover.Nothing(side.Doc, m.Member, true) && !slices.Contains(a.Behind, m.Member)
		}) {
			return err == nil, err
		}
	}
	return false, err
}

// appliesSince returns the partial and complete applies after the last complete one that ended before a time.
func appliesSince(ctx context.Context, snap *ledger.Snapshot, q PullQuestion, env rootstate.Env, since time.Time) (applies []record.Apply, err error) {
	name := q.Policy.Env.Name
	older := env.Applied
	for older != nil && err == nil && len(applies) < repository.SearchDepth {
		if !endOf(older).After(since) {
			break
		}
		applies = append(applies, *older)
		older, err = repository.ReadApply(snap, q.prefix(), name, older.Base)
	}
	stop := cmp.Or(older, &record.Apply{}).Commit
	if err != nil || env.Attempt == nil || env.Attempt.Commit == stop {
		return applies, err
	}
	// The clone may lack the attempted commit. Its partial applies can still be read from the ledger.
	line, _ := repository.MainlineOf(q.Client, snap, name, q.Project).Walk(ctx, env.Attempt.Commit, git.Walk{Max: repository.SearchDepth, Stop: stop})
	for _, commit := range lists.Union(repository.SHAs(line), []string{env.Attempt.Commit}) {
		parts, err := repository.ReadParts(snap, q.prefix(), name, commit)
		if err != nil {
			return nil, err
		}
		applies = append(applies, parts...)
	}
	return applies, nil
}

func endOf(a *record.Apply) time.Time {
	t, _ := time.Parse(time.RFC3339Nano, a.Timestamp) // checked when it was parsed
	return t
}
