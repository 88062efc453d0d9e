package recording

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Split separates the pull request's own changes from those that its plan inherits from unapplied merges.
func Split(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) (record.OwnChanges, lineage.Others, error) {
	base, err := q.base(ctx, snap)
	plan := lineage.Plan{Doc: q.Plan.Document, Sources: q.Plan.Shown.Sources, Changed: planning.OriginOf(q.Plan.Shown).Changed, Base: base.Range}
	hasCauses := func(root string) bool { return len(lineage.Causes(base.Range, root)) > 0 }
	if err == nil && slices.ContainsFunc(applygates.MembersOf(plan.Doc), hasCauses) {
		plan.Waiting, err = q.records(snap).Waiting(base.Commits)
	}
	own, others := plan.Split()
	if sharing := others.Sharing(); err == nil && len(sharing) > 0 {
		err = q.readAttempts(snap, &plan, sharing)
		own, others = plan.Split()
	}
	return own, others, err
}

// readAttempts adds the earlier runs and the merges' approved plans. They tell whether a change is the pull request's,
// or just what a failed apply of those merges left to do.
func (q PullQuestion) readAttempts(snap *ledger.Snapshot, plan *lineage.Plan, merges []record.Merge) (err error) {
	prefix := q.prefix()
	plan.Runs, err = repository.ReadChangesAt(snap, prefix, q.Policy.Env.Name, plan.Base.Commits)
	if err != nil || len(plan.Runs) == 0 {
		return err
	}
	plan.Approved = map[string]cover.Side{}
	for _, m := range merges {
		if m.Approved == nil {
			continue
		}
		side, err := guards.ApprovedSide(snap, prefix, *m.Approved, m.Evidence)
		if err != nil {
			return err
		}
		plan.Approved[m.Commit] = side
	}
	return nil
}

// maxOwnChanges keeps merge records small, because every apply reads them.
const maxOwnChanges = 500

// ownChanges returns the changes to list in a merge record. It returns nil for a plan that is too large, or that seems
// to show a secret.
func (r *recording) ownChanges(ctx context.Context, snap *ledger.Snapshot, d draftRecord) (record.OwnChanges, error) {
	if d.plan.Document == nil {
		return nil, nil
	}
	own, _, err := Split(ctx, snap, r.question(d))
	n := 0
	for _, changes := range own {
		n += len(changes)
	}
	if n > maxOwnChanges {
		return nil, err
	}
	if n > 0 && guards.NotStored(snap, project.LedgerPrefix(d.projectName), d.plan.Document, d.plan.Shown) {
		return nil, err
	}
	return own, err
}
