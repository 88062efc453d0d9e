package recording

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// reverts returns, by root, the earlier merge whose edits the pull request undoes exactly, before they have run. base has
// the unapplied merges that it is merged onto.
func (q PullQuestion) reverts(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, base rootstate.Span, merge func() (record.Merge, error)) (map[string]string, error) {
	candidates, err := q.revertible(ctx, snap, base)
	if err != nil || len(candidates) == 0 {
		return nil, err
	}
	revert, err := merge()
	if err != nil || revert.Commit == "" {
		return nil, err
	}
	revs := planning.NewRevisions(st, q.Client, q.Policy.Env, q.Project, q.Plan.Shown)
	now, err := revs.At(ctx, revert.Commit)
	if err != nil {
		return nil, err
	}
	reverts := map[string]string{}
	for root, merges := range candidates {
		for _, m := range merges {
			left, err := revs.Uncancelled(ctx, now, root, []record.Merge{m, revert})
			if err != nil {
				return nil, err
			}
			if len(left) == 0 {
				reverts[root] = m.Commit
				break
			}
		}
	}
	return reverts, nil
}

// revertible returns, by root and oldest first, the unreviewed and unapplied merges that the question's plan may revert.
// It leaves out the roots in which the plan has a change of its own, because they may have run the merge.
func (q PullQuestion) revertible(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span) (map[string][]record.Merge, error) {
	passed, err := q.records(snap).Idle(nil, nil)
	if err != nil {
		return nil, err
	}
	idle, err := q.records(snap).NotRun(rootstate.Span{Idle: passed})
	if err != nil {
		return nil, err
	}
	candidates := map[string][]record.Merge{}
	for _, root := range planning.OriginOf(q.Plan.Shown).Changed {
		if merges := base.Revertible(root, idle[root]); len(merges) > 0 && cover.Shows(q.Plan.Document, root) {
			candidates[root] = merges
		}
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	own, _, err := Split(ctx, snap, q)
	maps.DeleteFunc(candidates, func(root string, _ []record.Merge) bool { return !lineage.OnlyUndoes(base.Range, own, root) })
	return candidates, err
}

// asMerged returns the unapplied merges as they would be with the pull request merged on top, because it may revert
// some of them, or begin to use their files.
func (q PullQuestion) asMerged(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, base rootstate.Span) (_ rootstate.Span, err error) {
	origin := planning.OriginOf(q.Plan.Shown)
	if !slices.ContainsFunc(origin.Changed, func(root string) bool { return !origin.Nothing[root] }) { // the plan is empty
		return base, nil
	}
	m := record.Merge{Base: origin.Base, Commit: origin.Head, Status: string(report.Nothing), Adopted: map[string][]record.IdleMerge{}}
	for root, commits := range origin.Uses {
		for _, commit := range commits {
			if base.IsReverted(commit, root) {
				m.Adopted[root] = append(m.Adopted[root], record.IdleMerge{Commit: commit, Adopted: true})
			}
		}
	}
	m.Reverts, err = q.reverts(ctx, st, snap, base, func() (record.Merge, error) {
		commit, err := q.Client.PlannedCommit(ctx, q.Number, origin.Base, origin.Head)
		return record.Merge{Base: origin.Base, Commit: commit}, err
	})
	if len(m.Reverts)+len(m.Adopted) > 0 {
		base.Commits = slices.Concat([]string{m.Commit}, base.Commits)
		base.Merges = slices.Concat([]record.Merge{m}, base.Merges)
	}
	return base, err
}

// addReverts finds the unapplied merges that a commit reverts exactly.
func (r *recording) addReverts(ctx context.Context, snap *ledger.Snapshot, m *record.Merge, d draftRecord) error {
	if d.plan.Document == nil {
		return nil
	}
	q := r.question(d)
	base, err := q.base(ctx, snap)
	if err != nil {
		return err
	}
	m.Reverts, err = q.reverts(ctx, r.Stage, snap, base, func() (record.Merge, error) { return *m, nil })
	return err
}
