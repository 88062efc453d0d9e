package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// readHistory reads the merges that the plan includes, their approvals, and what they mean for each root.
func (rn *runner) readHistory(ctx context.Context) error {
	a := rn.apply
	if err := readApplyComments(ctx, rn.Stage, rn.in, rn.target); err != nil {
		return err
	}
	if err := rn.readAttempts(ctx); err != nil {
		return err
	}
	if err := rn.readMerges(ctx, rn.snap); err != nil || a.path() != rootstate.GreenApply {
		return err
	}
	return errors.Join(tracePast(ctx, a, rn.session, rn.snap, rn.target, rn.approved), findHotfixes(a, rn.approved))
}

// readAttempts fetches the ledger, and finds out what became of steps that a crash interrupted.
func (rn *runner) readAttempts(ctx context.Context) (err error) {
	rn.snap, err = rn.in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	return errors.Join(noteConfirmed(rn.apply, rn.snap), readUnended(rn.apply, rn.snap))
}

// listMerges reads the merges of an apply that cannot start, so that their pull requests can show why.
func (rn *runner) listMerges(ctx context.Context) error {
	snap, err := rn.in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	return rn.readMerges(ctx, snap)
}

// readMerges reads the merges of the range, and their approved plans.
func (rn *runner) readMerges(ctx context.Context, snap *ledger.Snapshot) error {
	a := rn.apply
	commits, records, err := rn.target.unapplied(snap)
	if err == nil && a.Policy.ReviewRules {
		records, err = repository.ResolveMerges(ctx, rn.in.Client, records)
	}
	if err != nil {
		return err
	}
	a.setMerges(commits, records)
	if err := readNotRun(a, snap); err != nil {
		return err
	}
	a.EarlierApprovals, err = a.records(snap).CountAtGates(a.Scope())
	if err != nil {
		return err
	}
	if err := readHolds(a, snap, rn.in, rn.target, rn.Now()); err != nil {
		return err
	}
	var fresh cover.Side
	if a.Set != nil {
		fresh = a.Set.Side()
	}
	rn.approved, err = rn.asker().approvals().Plans(ctx, snap, fresh)
	for _, p := range rn.approved {
		if p.Revoked && !p.AtGate {
			a.setInvalid(*a.MergeAt(p.Commit), p.Invalid)
		}
	}
	if err != nil {
		return err
	}
	if err := readQuorum(ctx, a, rn.asker().approvals(), snap, rn.approved); err != nil || a.Set == nil {
		return err
	}
	addProduced(a, a.Set, a.sidesOf(rn.approved))
	return nil
}

// tracePast finds what holds each root back: an earlier environment that has yet to apply, a revoked approval, or a
// merge without an approval.
func tracePast(ctx context.Context, a *Apply, session *planning.Session, now *ledger.Snapshot, t Target, approved []cover.Merge) (err error) {
	a.revoked, err = readRevoked(a, now)
	if err != nil {
		return err
	}
	a.past, err = history.Trace{
		Records: a.records(t.snap), Client: session.Input().Client, Project: planning.Declared{Session: session},
		Line: t.line, Earlier: t.earlier, Wait: t.Policy.Env.Wait, Now: session.Now(),
		Planned: a.facts(), Span: a.span(), Approved: approved, Revoked: a.revoked,
	}.Read(ctx)
	noteHistories(a)
	return err
}

// noteHistories warns of the merges that no longer count for a root, and stores the merges whose code a root has not
// run yet.
func noteHistories(a *Apply) {
	a.States.Idle = maps.Clone(a.States.Idle)
	for _, id := range a.identities {
		h, planned := a.past.Histories[id.Name]
		for _, v := range h.Dropped {
			a.warn(id.Name + ": " + v.Reason)
		}
		if planned {
			delete(a.States.Idle, id.Name)
		}
		if len(h.Idle) > 0 {
			a.States.Idle = withIdle(a.States.Idle, id, h.Idle)
		}
	}
}

func withIdle(all map[string]record.Idle, root rootstate.Identity, merges []record.IdleMerge) map[string]record.Idle {
	if all == nil {
		all = map[string]record.Idle{}
	}
	all[root.Name] = record.Idle{State: root.State, Merges: merges}
	return all
}

// idle returns, by root, the merges that were deployed with an empty plan. Their code has not run yet, so its approval
// still matters.
func (a *Apply) idle() map[string]record.Idle {
	if a.Correction != nil {
		return a.Correction.Idle
	}
	return cmp.Or(a.States, &record.States{}).Idle
}

// readNotRun updates the list of merges whose code has not run, with the unapplied merges and with revocations.
func readNotRun(a *Apply, snap *ledger.Snapshot) (err error) {
	switch {
	case a.Correction != nil: // its commit is already applied, so no merge is unapplied
		a.Correction.Idle, err = a.records(snap).NotRun(rootstate.Span{Idle: a.idle()})
	case a.States != nil:
		a.States.Idle, err = a.records(snap).NotRun(a.span())
	}
	return err
}

// readRevoked returns the revoked approvals of the merges that have not applied, or whose code has not run.
func readRevoked(a *Apply, snap *ledger.Snapshot) (map[string]rootstate.Revocation, error) {
	if a.Release != nil && !a.Release.AppliesOnMerge { // only the release's own approvals count here
		return map[string]rootstate.Revocation{}, nil
	}
	return a.records(snap).Revocations(a.Merges, a.idle())
}

// revokedSince returns a sentence about a merge of some roots whose approval was revoked after the apply began, or "".
func revokedSince(a *Apply, snap *ledger.Snapshot, members []string) (string, error) {
	revoked, err := readRevoked(a, snap)
	included := a.span()
	for _, m := range included.ReliedOn(members) {
		if r := revoked[m.Commit]; r != a.revoked[m.Commit] && r.By != "" {
			return fmt.Sprintf("the approval of %s is no longer valid", rootstate.MergeName(m)), nil
		}
	}
	return "", err
}
