package recording

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// authorsBelow returns the authors of an unapproved merge that the plan includes. If the pull request only maps email
// addresses to users, it omits the unknown addresses, which would block the fix for themselves.
func (q PullQuestion) authorsBelow(ctx context.Context, m record.Merge) ([]string, error) {
	authors, err := repository.ResolveAuthors(ctx, q.Client, m)
	if applygates.OnlyMapsAuthors(q.Plan.Document, planning.OriginOf(q.Plan.Shown).Nothing) {
		authors = applygates.AuthorsRule(authors).Authors
	}
	return authors, err
}

// unknownAuthors returns the addresses without an account in the merges that need an approver.
func (b includedMerges) unknownAuthors() (addresses []string) {
	for _, m := range slices.Concat(b.unapproved, b.unreviewed) {
		addresses = lists.Union(addresses, m.Unknown())
	}
	return addresses
}
