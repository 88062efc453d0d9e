package group

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/unpushed"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/report"
)

// The steps of an apply. A crash after any of them must lose no state.
const (
	StepPulled     = "pulled"
	StepBegun      = "begun"      // the caller's Begun has been called
	StepCheckpoint = "checkpoint" // one member's state, while the apply runs
	StepApplied    = "applied"
	StepPushed     = "pushed" // one member's state
	StepGiven      = "given"  // every member has its state, but Settled has not been called
	StepDone       = "done"
)

// ApplyGroup implements engine.Grouper. It locks every member's state, and refuses if one has changed since the
// plan. It then applies the saved plan under a supervisor, and pushes each member's part of the state, even
// after a failure.
func (g *Grouper) ApplyGroup(ctx context.Context, p engine.PlannedGroup, sink engine.Sink) (engine.GroupOutcome, error) {
	if err := g.checkUnused(p); err != nil {
		return engine.GroupOutcome{}, err
	}
	grp, err := g.reopen(ctx, p, sink)
	if err != nil {
		return engine.GroupOutcome{}, err
	}
	defer grp.close()
	if err := grp.restoreRoot(); err != nil {
		return engine.GroupOutcome{}, err
	}
	out, err := grp.apply(ctx, p)
	if out.Unknown && errors.Is(out.Fault, exec.ErrRunning) {
		return out, nil // RecoverGroup will wait for the apply and release the locks
	}
	// A lock that cannot be released does not change the outcome.
	out.Fault = errors.Join(out.Fault, grp.release(ctx))
	return out, err
}

// reopen opens a planned group for its apply or recovery.
func (g *Grouper) reopen(ctx context.Context, p engine.PlannedGroup, sink engine.Sink) (*group, error) {
	if len(p.Members) != len(p.Target.Members) {
		return nil, fmt.Errorf("opening the group %s: %d plans of %d members", p.Target.Group, len(p.Members), len(p.Target.Members))
	}
	grp, err := g.open(ctx, p.Target, p.Engine, sink)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(grp.members, grp.sharesDir) {
		grp.close()
		return nil, fmt.Errorf("opening the group %s: two members have one directory", p.Target.Group)
	}
	grp.root.TF.WritesStates = true
	for _, m := range grp.members {
		m.w.TF.WritesStates = true
	}
	return grp, nil
}

// checkUnused refuses a plan whose apply has already begun.
func (g *Grouper) checkUnused(p engine.PlannedGroup) error {
	st, err := exec.Recover(filepath.Join(p.Target.RunDir, layout.ApplyDir))
	if err != nil {
		return fmt.Errorf("applying the group %s: %w", p.Target.Group, err)
	}
	_, begun, err := g.journal(p.Target).read()
	if err != nil {
		return err
	}
	if st.State != exec.None || begun {
		return engine.Tell(fmt.Errorf("applying the group %s: its plan was already used; plan again", p.Target.Group))
	}
	return nil
}

// apply locks the members' states, applies the plan and pushes the new states.
func (grp *group) apply(ctx context.Context, p engine.PlannedGroup) (engine.GroupOutcome, error) {
	if outcome, err := grp.takeHolds(ctx, p); err != nil || outcome != nil {
		return orNone(outcome), err
	}
	if err := grp.each(func(m *member) error { return m.w.Locks().ProveLock(ctx) }); err != nil {
		return engine.GroupOutcome{}, err
	}
	j, moved, err := grp.pullAll(ctx, p)
	if err != nil {
		return engine.GroupOutcome{}, err
	}
	if moved != "" {
		out := notStarted(p, moved)
		out.Moved = true
		return out, nil
	}
	journal := grp.g.journal(p.Target)
	if err = grp.prepareApply(ctx, p, j); err == nil {
		j.Unstarted = true
		err = journal.begin(j)
	}
	if err != nil {
		return engine.GroupOutcome{}, err
	}
	grp.g.AfterStep(StepPulled)
	if err := grp.begin(journal, &j); err != nil {
		return engine.GroupOutcome{}, errors.Join(err, grp.drop(journal, j))
	}
	grp.g.AfterStep(StepBegun)
	hide := func(line string) bool { return grp.root.Handover.Record.NewSecrets || grp.isSecretLine(line) }
	stopCheckpoints := grp.keepCheckpoints(ctx, &j)
	started, res, err := grp.root.Supervise(ctx, filepath.Join(p.Target.RunDir, layout.ApplyDir), "", grp.root.Handover.WithoutSecretIDs(tfoutput.WithoutDerivedValues(grp.sink, hide)))
	stopCheckpoints()
	stopped, interrupted := errors.AsType[*exec.StoppedError](err)
	switch {
	case !started:
		return engine.GroupOutcome{}, errors.Join(fmt.Errorf("applying the group %s: %w", p.Target.Group, err), grp.drop(journal, j))
	case errors.Is(err, exec.ErrRunning):
		out := grp.unknownOutcome(p)
		out.Fault = err
		return out, nil
	}
	end := ending{res: &res}
	end.errored, end.unread = unpushed.ErroredOfGroup(p.Target.RunDir)
	if interrupted {
		end.interrupted = stopped.Cause
	} else if err != nil {
		end.res = nil
	}
	out, err := grp.settle(ctx, p, j, end)
	if err != nil { // resources may have changed, so the caller needs an outcome
		grp.keepRoot = true // Terraform may have left a state there
		out = grp.unknownOutcome(p)
		out.Error += "; its last known states are in the journal " + grp.g.journal(p.Target).path
		out.Fault = err
	}
	return out, nil
}

// prepareApply restores the joined state, the plan and its files.
func (grp *group) prepareApply(ctx context.Context, p engine.PlannedGroup, j record) error {
	joined, err := states.Join(j.joinable())
	if err == nil {
		err = grp.writeState(joined)
	}
	if err == nil {
		err = grp.root.Handover.BeforeApply(ctx, grp.sink)
	}
	if err == nil {
		err = grp.root.Handover.CopyIn(engine.Planned{Target: grp.root.TF.Target, File: p.File, Hash: p.Hash})
	}
	if err == nil {
		err = grp.root.Guard().NoteWhere()
	}
	return err
}

// begin tells the caller that the apply begins, and then records that in the journal. From then on, recovery
// assumes that it may have started.
func (grp *group) begin(journal journal, j *record) error {
	if grp.t.Begun != nil {
		if err := grp.t.Begun(journal.path); err != nil {
			return fmt.Errorf("applying the group %s: %w", grp.t.Group, err)
		}
	}
	j.Unstarted = false
	return journal.write(*j)
}

// drop removes the journal of an apply that did not start.
func (grp *group) drop(journal journal, j record) error {
	if err := grp.notifySettled(); err != nil {
		j.Unstarted = true
		return errors.Join(err, journal.write(j))
	}
	return errors.Join(journal.remove(), os.RemoveAll(grp.stateDir()))
}

func (grp *group) notifySettled() error {
	if grp.t.Settled == nil {
		return nil
	}
	return grp.t.Settled()
}

func orNone(out *engine.GroupOutcome) engine.GroupOutcome {
	if out == nil {
		return engine.GroupOutcome{}
	}
	return *out
}

// takeHolds initialises every member and takes its state lock. If Terraform refuses, it returns an outcome in
// which nothing was started.
func (grp *group) takeHolds(ctx context.Context, p engine.PlannedGroup) (*engine.GroupOutcome, error) {
	err := grp.each(func(m *member) error {
		if _, err := m.w.Backend.AwaitPushes(ctx); err != nil {
			return err
		}
		if err := m.w.Backend.Init(ctx, grp.sink); err != nil {
			return err
		}
		var err error
		m.hold, err = m.w.Locks().Hold(ctx)
		return err
	})
	if told, ok := errors.AsType[*engine.Told](err); ok {
		out := notStarted(p, grp.withMemberNames(told.Error()))
		return &out, nil
	}
	return nil, err
}

// notStarted returns an outcome in which nothing was applied.
func notStarted(p engine.PlannedGroup, why string) engine.GroupOutcome {
	out := engine.GroupOutcome{Error: why}
	for _, m := range p.Members {
		status := report.OutcomeNotStarted
		if m.NoChanges {
			status = report.OutcomeNoChanges
		}
		out.Members = append(out.Members, engine.MemberOutcome{Member: m.Member, Status: status})
	}
	return out
}

// pullAll pulls the locked states into a new journal record. If a state has changed since the plan, moved is the message
// that says so.
func (grp *group) pullAll(ctx context.Context, p engine.PlannedGroup) (j record, moved string, err error) {
	j = record{Group: grp.t.Group, RunDir: grp.t.RunDir, Memo: grp.t.Memo, Members: make([]memberRecord, len(grp.members))}
	all := make([]*surveyed, len(grp.members))
	err = grp.each(func(m *member) error {
		i := m.index
		config, err := composed.ReadConfig(m.w.TF.Tree.FS(), []composed.Module{{Path: filepath.ToSlash(m.w.TF.Rel), Root: true}}, m.w.TF.Planner)
		if err != nil {
			return fmt.Errorf("root %s: %w", m.w.TF.Target.Root.Name, err)
		}
		all[i] = &surveyed{config: config}
		own := memberRecord{Member: m.Target.Member, ID: m.id, Providers: config.Providers, Lineage: newLineage()}
		own.State, err = m.w.Backend.Pull(ctx)
		j.Members[i] = own
		return err
	})
	if err != nil {
		return j, "", err
	}
	grp.readsSecret = grp.secretReaders(all)
	for i, own := range j.Members {
		grp.root.TF.Secrets.Values = append(append(grp.root.TF.Secrets.Values, secrets.InStateOutputs(own.State)...), grp.members[i].w.TF.Secrets.Values...)
		d, err := tfjson.StateDigest(own.State)
		if err != nil {
			return j, "", err
		}
		if !digest.Same(d, p.Members[i].State) {
			return j, fmt.Sprintf("the state of %s changed after the plan; nothing was applied, plan again", own.Member), nil
		}
	}
	return j, "", nil
}

// isSecretLine reports whether a line of the apply is about a member that reads a sensitive output.
func (grp *group) isSecretLine(line string) bool {
	return slices.ContainsFunc(grp.members, func(m *member) bool {
		return grp.readsSecret[m.Target.Member] && strings.HasPrefix(line, "module."+m.id+".")
	})
}

// release unlocks the members' states.
func (grp *group) release(ctx context.Context) error {
	return grp.each(func(m *member) error {
		if m.hold == nil {
			return nil
		}
		return m.hold.Release(ctx)
	})
}
