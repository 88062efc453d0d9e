package history

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Revocations returns, by commit, the revocations that are still in effect on the pull requests of merges and of idle.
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
		if last, is := lineage.Revocation(m, lines); is {
			revoked[m.Commit] = last
		}
	}
	return revoked, nil
}

// revokedAfter returns a message if an approval at the commit scope.Merges[position] has since been revoked on a related
// pull request or commit, and otherwise "". doc is the approved plan.
func (r Records) revokedAfter(scope applygates.Scope, position int, approval gate.Record, doc *changeset.Document) (reason string, _ error) {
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

// AfterRevocations removes from g.Authors.Approved the merges whose approval has since been revoked or dismissed, so
// that their authors no longer count as approvers. It does not fetch the ledger again.
func AfterRevocations(ctx context.Context, g guards.ManualGates) (guards.ManualGates, error) {
	if len(g.Authors.Approved) == 0 {
		return g, nil
	}
	snap, err := g.Client.Ledger.Offline(ctx)
	if err != nil {
		return g, err
	}
	approved := g.Authors.Approved
	g.Authors.Approved = nil
	for _, m := range approved {
		v, err := CheckMerge(ctx, g.Client, snap, project.LedgerPrefix(g.Project), g.Policy, m)
		if err != nil {
			return g, err
		}
		if v.Open && len(v.Lacks) == 0 {
			g.Authors.Approved = append(g.Authors.Approved, m)
		}
	}
	return g, nil
}
