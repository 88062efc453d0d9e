package recording

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// addFeeding adds to the history of each root the approved merges that change it through an output, and that it has
// yet to apply. A plan that is made later has their changes too, and their own approvals answer for those.
func (q PullQuestion) addFeeding(snap *ledger.Snapshot, b below, histories map[string]cover.History) error {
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
			evidence.Downloads = nil // the pull request's own approval must have those
			h := histories[root]
			h.Others = append(h.Others, cover.Other{Approved: plan.Doc, Evidence: &evidence, Pending: true})
			histories[root] = h
		}
	}
	return nil
}
