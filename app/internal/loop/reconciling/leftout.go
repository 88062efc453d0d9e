package reconciling

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

const leftOut = "left out: "

// withLeftOut replaces the result of a merge if the rules left out one of its roots. m may be nil.
func withLeftOut(ctx context.Context, client *repository.Client, v view, m *record.Merge) (view, error) {
	if m == nil || !v.done {
		return v, nil
	}
	snap, err := client.Ledger.Fetched(ctx) // the client's snapshot may be from before the run
	if err != nil {
		return v, err
	}
	env, err := repository.ReadStates(snap, project.LedgerPrefix(v.at.Member), v.at.Env.Name)
	roots := env.States.Missed[m.Commit]
	if err != nil || len(roots) == 0 {
		return v, err
	}
	hint := "this change was not made there"
	if len(lists.Without(m.Changed, roots)) > 0 {
		hint = "only the other roots are up to date"
	}
	left := finalView(v.at, note.WithHint(leftOut+"the rules no longer declare "+strings.Join(roots, ", "), hint))
	left.final = true
	left.runID = v.runID
	left.note.RunURL = v.note.RunURL
	return left, nil
}
