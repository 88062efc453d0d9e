package repairing

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Due returns the oldest repair that a run could advance, or nil. Its Seen is a hash of the facts that made it due.
func Due(ctx context.Context, client *repository.Client, projectName, env string, now time.Time) (*record.Repair, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	prefix := project.LedgerPrefix(projectName)
	open, err := repository.OpenRepairs(snap, prefix, env)
	for _, r := range open {
		records, envErr := repository.ReadHolds(snap, prefix, env)
		lines, err := guards.GateLines(snap, prefix, project.OpRepair(r.Number, projectName))
		if err := errors.Join(envErr, err); err != nil {
			return nil, err
		}
		approvals := slices.DeleteFunc(slices.Clone(lines), func(l gate.Record) bool { return !l.IsResolution() })
		var frozen [][]string
		for _, hold := range records.Holds.Freezes() {
			if len(approvals) > 0 { // before an approval, an unfreeze cannot advance it
				frozen = append(frozen, slices.Concat(hold.Members, hold.Except, []string{hold.Timestamp}))
			}
		}
		if lost := records.Lost(); len(approvals) > 0 && len(lost) > 0 {
			frozen = append(frozen, lost)
		}
		if rules := repository.Central(client).In(env).Enforced(); len(approvals) > 0 && len(rules) > 0 { // new rules may be looser
			frozen = append(frozen, []string{rules.Key()})
		}
		if seen := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, r.Number, r.Status, len(approvals), frozen, r.Expired(now)))); seen != r.Seen {
			r.Seen = seen
			return &r, nil
		}
	}
	return nil, err
}

// Result is what one run did for a repair.
type Result struct {
	record.Repair

	// Apply is nil if nothing was planned. Problem is why the repair failed, unless the report says so.
	Apply   *applying.Apply
	Problem string
}

// Next runs the oldest repair that is due, under the environment's lease, or returns nil. Any failure
// ends the repair, so that it is never repeated and never delays the apply of a merge.
func Next(ctx context.Context, st *stage.Stage, in applying.ApplyInput) (result *Result, _ error) {
	if due, err := Due(ctx, in.Client, in.Project, in.Env, st.Now()); err != nil || due == nil {
		return nil, err
	}
	in.Journal = noJournal{}
	err := st.WithLease(ctx, in.Client, in.Env, in.Project, func(held *lease.Lease) error {
		repository.SetSnapshot(in.Client, nil)
		due, err := Due(ctx, in.Client, in.Project, in.Env, st.Now())
		if err != nil || due == nil {
			return err
		}
		r := &runner{st: st, in: in, Result: Result{Repair: *due}}
		if err := r.advance(ctx, held); err != nil && ctx.Err() != nil {
			return err // shutting down: the next run finds out from the ledger if it started
		} else if err != nil {
			r.Status, r.Problem = record.RepairFailed, st.Words(ctx, err)
		}
		result = &r.Result
		return r.store(context.WithoutCancel(ctx))
	})
	return result, err
}

// noJournal stores nothing, because an interrupted repair is not resumed.
type noJournal struct{}

func (noJournal) Save(context.Context, *applying.Apply) error { return nil }

type runner struct {
	Result

	st *stage.Stage
	in applying.ApplyInput
}

func (r *runner) store(ctx context.Context) error {
	defer repository.SetSnapshot(r.in.Client, nil)
	return repository.Pushed(r.in.Client.Ledger.Update(ctx, "Repair", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return repository.RepairFiles(snap, project.LedgerPrefix(r.in.Project), r.Repair)
	}))
}

func (r *runner) advance(ctx context.Context, held *lease.Lease) error {
	switch {
	case r.Status == record.RepairRunning:
		return repository.Refusef("its apply was interrupted, so the outcome is not known; check the resources")
	case r.InSync:
		r.Status = record.RepairDone
		return nil
	case r.Expired(r.st.Now()):
		r.Status = record.RepairExpired
		return nil
	}
	if err := r.in.Client.Refetch(ctx, r.in.Branch); err != nil {
		return err
	}
	if r.LockID != "" {
		r.Status = record.RepairDone
		return r.releaseLock(ctx)
	}
	return r.replace(ctx, held)
}

func (r *runner) replace(ctx context.Context, held *lease.Lease) error {
	a, err := applying.Replace(ctx, r.st, r.in, r.Repair, held, func(a *applying.Apply) error {
		r.Status = record.RepairRunning
		r.addGates(a)
		return r.store(ctx)
	})
	if r.Status == record.RepairRunning {
		r.addGates(a)
		r.Replaced = r.Replaced || a.Passes().Member(r.Root).Status == run.Applied
	}
	if err != nil {
		return err
	}
	r.Apply, r.Status = a, statusOf(a)
	if cancelled := runctl.Cancelled(ctx); cancelled != nil && r.Status != record.RepairDone {
		r.Status, r.Problem = record.RepairFailed, cancelled.Error()
	}
	return nil
}

// statusOf returns a repair's status after its apply. It keeps waiting only if an approval or an unfreeze can resume it.
func statusOf(a *applying.Apply) record.RepairStatus {
	atGate := len(applying.ClosedGates(a)) > 0
	unknown := slices.ContainsFunc(a.Passes().Members(), func(m *run.MemberState) bool { return m.Status == run.Unknown })
	switch status := a.Report.Status; {
	case status == report.Applied || status == report.Nothing:
		return record.RepairDone
	case status != report.Failed && !unknown && (atGate || len(a.Stops) > 0):
		return record.RepairWaiting
	}
	return record.RepairFailed
}

func (r *runner) addGates(a *applying.Apply) {
	for _, g := range applying.PassedGates(a) {
		if !slices.ContainsFunc(r.Passed, func(p record.PassedGate) bool { return p.Gate == g }) {
			passed := record.PassedGate{Gate: g, Commit: a.Report.Head, At: r.st.Now().UTC()}
			if rules := a.Policy.Env.Central; len(rules) > 0 {
				passed.Central = &rules
			}
			r.Passed = append(r.Passed, passed)
		}
	}
}

// releaseLock releases a root's state lock. That needs the apply credentials, so it uses a commit that the root has
// applied or started to apply.
func (r *runner) releaseLock(ctx context.Context) error {
	in := r.in
	env, envErr := repository.EnvOf(ctx, in.Client, in.Project, in.Env)
	line, err := repository.MainlineOf(in.Client, nil, in.Env, in.Project).Of(ctx, in.Branch)
	if err := errors.Join(envErr, err); err != nil {
		return err
	}
	if err := applying.RefuseUnenforceable(ctx, in.Client, project.Env{Name: in.Env, ApplyOnMerge: true}); err != nil {
		return err
	}
	commit := env.LockedAt(r.Root)
	if !slices.Contains(repository.SHAs(line), commit) {
		return repository.Refusef("no approved apply of %s has started on %s, so chant does not open its state; merge an approved change first", r.Root, in.Branch)
	}
	if in.Found != nil {
		if err := in.Found(commit); err != nil {
			return err
		}
	}
	session, err := sessionAt(ctx, r.st, in.Client, project.Env{Name: in.Env}, commit, in.Project, in.Dir)
	if err != nil {
		return err
	}
	root, err := session.Root(r.Root)
	if err == nil {
		session, err = session.Open(ctx, stage.ForApply)
	}
	if err != nil {
		return err
	}
	return session.ReleaseLock(ctx, root, r.LockID)
}
