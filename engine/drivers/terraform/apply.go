package terraform

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/run"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/statelock"
)

// Apply applies the saved plan, under a supervisor that outlives this process. The target's worktree may be the
// plan's own or a fresh checkout of the same commit. A root with hooks needs a fresh one.
//
// If Terraform fails, for example on a stale plan, the Outcome has its message and the error is nil. Only
// choudoufu reports Moved. A run directory can be applied once.
func (d *Driver) Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	name := p.Target.Root.Name
	supervised := filepath.Join(p.Target.RunDir, layout.ApplyDir)
	st, err := exec.Recover(supervised)
	if err != nil {
		return engine.Outcome{}, fmt.Errorf("applying root %s: %w", name, err)
	}
	if st.State != exec.None {
		return engine.Outcome{}, engine.Tell(fmt.Errorf("applying root %s: its plan was already used (%s); plan again", name, st.State))
	}
	w, err := d.opener.OpenFor(ctx, p, false, sink)
	if err != nil {
		return engine.Outcome{}, err
	}
	defer w.Close()
	return w.Apply(ctx, p, sink)
}

// Recover waits for an apply that an earlier process started, and returns its outcome. It reports false if the
// apply never started. If ctx ends first, the apply keeps running.
func (d *Driver) Recover(ctx context.Context, p engine.Planned) (engine.Outcome, bool, error) {
	name := p.Target.Root.Name
	if safefile.IsMissing(p.Target.RunDir) { // the apply may have run on another machine
		return engine.Outcome{Unknown: true, Error: fmt.Sprintf("root %s: the files of its apply are not on this machine, so the outcome is unknown", name)}, true, nil
	}
	st, err := exec.AwaitRecovered(ctx, filepath.Join(p.Target.RunDir, layout.ApplyDir))
	switch {
	case errors.Is(err, exec.ErrNotStarted):
		return engine.Outcome{}, false, nil
	case err != nil:
		return engine.Outcome{}, true, fmt.Errorf("recovering the apply of root %s: %w", name, err)
	case st.State == exec.None:
		return engine.Outcome{}, false, nil
	case st.State == exec.Unknown:
		return d.killedOutcome(ctx, p), true, nil
	}
	w, err := d.opener.OpenWith(ctx, p.Target, d.opener.Host.IfInstalled(ctx, p.Engine))
	if err != nil && p.Target.Root.Hooks.Any() && ctx.Err() == nil { // a hook may have failed, but a state that the apply left must still be saved
		out := d.opener.Store().UnknownOutcome(ctx, p.Target)
		out.Fault = errors.Join(out.Fault, err)
		return out, true, nil
	}
	if err != nil {
		return engine.Outcome{}, true, err
	}
	defer w.Close()
	return w.RecoverOutcome(ctx, p, st.Result), true, nil
}

// killedOutcome returns the outcome of an apply that was killed together with its supervisor.
func (d *Driver) killedOutcome(ctx context.Context, p engine.Planned) engine.Outcome {
	out := d.opener.Store().UnknownOutcome(ctx, p.Target)
	if !statelock.TakesLock(p) {
		return out
	}
	w, err := d.opener.OpenWith(ctx, p.Target, d.opener.Host.IfInstalled(ctx, p.Engine))
	if err != nil {
		return out
	}
	defer w.Close()
	if err := w.Handover.InitAsPlanned(ctx, nil); err != nil {
		return out
	}
	return w.Locks().WithLeftLock(ctx, p, out)
}

// Keeps implements engine.Applier.
func (d *Driver) Keeps(id string) (bool, error) { return d.opener.Store().Has(id) }

// ReadProgress returns how far an apply got, from the lines of its output that start with prefix.
func ReadProgress(output, prefix string) run.Progress { return tfoutput.ReadProgress(output, prefix) }
