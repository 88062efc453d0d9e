package workdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// replan replaces the saved plan with one that is made with the apply credentials, from the same files, modules
// and providers. It fails unless the approval covers the new plan.
func (w *Workdir) replan(ctx context.Context, approved engine.Planned, sink engine.Sink) error {
	if w.TF.Target.Ready != nil {
		if err := w.TF.Target.Ready(); err != nil {
			return err
		}
	}
	if w.Backend.NewWorkspace {
		c := sandbox.Call{Args: []string{"workspace", "new", "-no-color", w.TF.LockTimeoutFlag(), w.TF.Target.Root.Workspace}, NoWorkspace: true, Sink: sink}
		if _, err := w.TF.Succeed(ctx, c); err != nil {
			return err
		}
		w.Backend.NewWorkspace = false
	}
	const file = "again.tfplan"
	if err := errors.Join(w.TF.Private.RemoveAll(layout.SavedPlan), w.TF.RunDir.RemoveAll(file)); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.TF.Target.Root.Name, err)
	}
	made, err := w.SavePlan(ctx, file, nil)
	if err != nil {
		return err
	}
	target := approved.Target
	target.Inflow = w.Handover.Record.Inflow
	if w.Handover.Record.SecretReader && len(target.Secrets) == 0 {
		target.Secrets = []digest.Value{digest.NullValue()}
	}
	p, err := w.PlanReader(ctx, target, made).Describe(engine.Planned{Target: approved.Target, File: made.File, Hash: made.Hash}, made.JSON, nil)
	if err == nil && w.Handover.Record.Tokens {
		err = w.checker().Run(ctx, &p, made.JSON, sink)
	}
	if err != nil {
		return err
	}
	if approved.Evidence != nil {
		p.Evidence.Downloads = approved.Evidence.Downloads
	}
	w.Handover.Record.NoteGenerated(made.JSON)
	p.Stored = plans.StoredBefore(made.JSON, tfjson.LineageOf(made.File))
	switch want := cmp.Or(w.Handover.Record.NewWorkspace, approved.Part.Member.PlanDigest); {
	case w.Handover.Record.Tokens && w.TF.Target.Accept != nil:
		err = cmp.Or(w.checkLive(p.Part), w.TF.Target.Accept(p))
	case want == nil || !digest.Same(*p.Part.Member.PlanDigest, *want):
		err = engine.Tell(fmt.Errorf("root %s: in workspace %q and with the apply credentials, its plan differs from the approved one; nothing was applied, plan again", w.TF.Target.Root.Name, cmp.Or(w.TF.Target.Root.Workspace, "default")))
	}
	if err != nil {
		return err
	}
	return w.Handover.CopyIn(p)
}
