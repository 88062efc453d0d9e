package history

import (
	"bytes"
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// related returns the ops whose owners count at the gates of the commit Scope.Merges[position].
func (a Approvals) related(ctx context.Context, position int) gate.Related {
	r := a.Scope.Related(position)
	valid := map[string]bool{}
	r.OnPull = func(approval gate.Record) bool {
		line := string(approval.Line())
		if _, known := valid[line]; !known {
			counts, err := a.countsAsOwner(ctx, approval)
			valid[line] = counts && err == nil // after an error, the gate asks for its owner
		}
		return valid[line]
	}
	return r
}

// countsAsOwner reports whether an approval is still valid, as that of an owner, on the merged pull request where it was given.
func (a Approvals) countsAsOwner(ctx context.Context, approval gate.Record) (bool, error) {
	i := slices.IndexFunc(a.Scope.Records, func(m record.Merge) bool { return m.PR != nil && m.Op == approval.Op && m.Gate == approval.Gate })
	if i < 0 {
		return false, nil
	}
	snap, err := a.Client.Ledger.Offline(ctx)
	if err != nil {
		return false, err
	}
	r := planReader{Approvals: a, Records: a.records(snap)}
	v, _, err := r.decidePull(ctx, ballot{Record: approval, merge: &a.Scope.Records[i]})
	return slices.ContainsFunc(v.Given, func(given gate.Record) bool { return bytes.Equal(given.Line(), approval.Line()) }), err
}
