package recording

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Split tells the question's own changes from those of the unapplied merges below its plan.
func Split(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) (record.OwnChanges, story.Others, error) {
	base, err := q.base(ctx, snap)
	plan := story.Plan{Doc: q.Plan.Document, Sources: q.Plan.Shown.Sources, Changed: planning.OriginOf(q.Plan.Shown).Changed, Base: base.Range}
	own, others := plan.Split()
	return own, others, err
}

// maxOwnChanges keeps merge records small, because every apply reads them.
const maxOwnChanges = 500

// ownChanges returns nil for a plan that is too large, or that seems to show a secret.
func (r *recording) ownChanges(ctx context.Context, snap *ledger.Snapshot, d draftRecord) (record.OwnChanges, error) {
	if d.plan.Document == nil {
		return nil, nil
	}
	own, _, err := Split(ctx, snap, r.question(d))
	n := 0
	for _, changes := range own {
		n += len(changes)
	}
	if n > maxOwnChanges || n > 0 && gating.NotStored(snap, project.LedgerPrefix(d.member), d.plan.Document, d.plan.Shown) {
		return nil, err
	}
	return own, err
}
