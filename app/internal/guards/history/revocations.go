package history

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Revocations returns, by commit, those of some merges and idle merges whose pull request was last revoked, not approved.
func (r Records) Revocations(merges []record.Merge, idle map[string]record.Idle) (map[string]rootstate.Revocation, error) {
	passed, err := r.everRevoked(idle)
	if err != nil {
		return nil, err
	}
	revoked := map[string]rootstate.Revocation{}
	for _, m := range slices.Concat(merges, passed) {
		if m.PR == nil {
			continue
		}
		lines, err := r.lines(m.Op)
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			switch {
			case l.Gate != m.Gate || cmp.Or(l.Environment, m.Env) != m.Env:
			case l.RevokedBy != "":
				revoked[m.Commit] = rootstate.Revocation{By: l.RevokedBy, Timestamp: l.Timestamp}
			case l.IsResolution() && l.Timestamp <= m.Timestamp:
				delete(revoked, m.Commit)
			}
		}
	}
	return revoked, nil
}

// revokedAfter says who has since ended an approval of doc at the commit at a position, or returns "".
func (r Records) revokedAfter(scope gates.Scope, position int, approval gate.Record, doc *changeset.Document) (reason string, _ error) {
	for _, op := range scope.RevokingOps(position, approval, doc) {
		lines, err := r.lines(op)
		if err != nil {
			return "", err
		}
		for _, l := range lines {
			if scope.Revokes(l, approval) {
				return "the approval was revoked by " + l.RevokedBy, nil
			}
		}
	}
	return "", nil
}

// AfterRevocations returns the gates of a deployment without the approvals of merges that the last fetch of the
// ledger shows as revoked. Their authors then no longer count.
func AfterRevocations(ctx context.Context, g gating.ManualGates) (gating.ManualGates, error) {
	if len(g.Authors.Approved) == 0 {
		return g, nil
	}
	snap, err := g.Site.Ledger.Offline(ctx)
	if err != nil {
		return g, err
	}
	revoked, err := In(snap, project.LedgerPrefix(g.Member), g.Policy.Env.Name).Revocations(g.Authors.Approved, nil)
	g.Authors.Approved = slices.DeleteFunc(slices.Clone(g.Authors.Approved), func(m record.Merge) bool { return revoked[m.Commit].By != "" })
	return g, err
}
