package recording

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// addFeeding adds to each root's history the approved, unapplied merges that change it through an upstream output. The
// pull request's plan shows their changes too, and their own approvals cover those.
func (q PullQuestion) addFeeding(snap *ledger.Snapshot, b includedMerges, histories map[string]cover.History) error {
	for _, row := range slices.Backward(b.rows) {
		m := b.span.Record(row.Commit)
		if len(m.Feeds) == 0 || !hasOwnApproval(row, m) {
			continue
		}
		plan, err := history.MergeSide(snap, q.prefix(), q.Policy, *m)
		if err != nil {
			return err
		}
		for _, root := range m.Feeds {
			if m.ApprovedSources[root] == "" || b.span.HasApplied(root, m.Commit) || plan.Evidence[root] == nil {
				continue
			}
			evidence := *plan.Evidence[root]
			evidence.Downloads = nil // downloads count only if the pull request's own approval has them
			h := histories[root]
			h.Others = append(h.Others, cover.Other{Approved: plan.Doc, Evidence: &evidence, Pending: true})
			histories[root] = h
		}
	}
	return nil
}
