package terraform

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// replans reports whether the saved plan cannot be applied: it was made with the wrong identity, or
// against a stand-in for a missing workspace.
func (h handover) replans() bool { return h.Tokens || h.NewWorkspace != nil }

// replan replaces the saved plan with one of the same files, modules and providers.
func (w *workdir) replan(ctx context.Context, approved engine.Planned, sink engine.Sink) error {
	if w.tf.target.Ready != nil {
		if err := w.tf.target.Ready(); err != nil {
			return err
		}
	}
	if w.backend.newWorkspace {
		c := call{args: []string{"workspace", "new", "-no-color", w.tf.lockTimeout(), w.tf.target.Root.Workspace}, noWorkspace: true, sink: sink}
		if _, err := w.tf.succeed(ctx, c); err != nil {
			return err
		}
		w.backend.newWorkspace = false
	}
	const file = "again.tfplan"
	if err := errors.Join(w.tf.private.RemoveAll(savedPlan), w.tf.runDir.RemoveAll(file)); err != nil {
		return fmt.Errorf("preparing root %s: %w", w.tf.target.Root.Name, err)
	}
	made, err := w.plan(ctx, file, nil)
	if err != nil {
		return err
	}
	target := approved.Target
	target.Inflow = w.handover.record.Inflow
	if w.handover.record.SecretReader && len(target.Secrets) == 0 {
		target.Secrets = []digest.Value{digest.NullValue()}
	}
	p, err := w.planReader(ctx, target, made).describe(engine.Planned{Target: approved.Target, File: made.file, Hash: made.hash}, made.json, nil)
	if err == nil && w.handover.record.Tokens {
		err = w.checker().runChecks(ctx, &p, made.json, sink)
	}
	if err != nil {
		return err
	}
	if approved.Evidence != nil {
		p.Evidence.Downloads = approved.Evidence.Downloads
	}
	w.handover.record.noteGenerated(made.json)
	p.Stored = plans.StoredBefore(made.json, lineageOf(made.file))
	switch want := cmp.Or(w.handover.record.NewWorkspace, approved.Part.Member.PlanDigest); {
	case w.handover.record.Tokens && w.tf.target.Accept != nil:
		err = cmp.Or(w.checkLive(p.Part), w.tf.target.Accept(p))
	case want == nil || !digest.Same(*p.Part.Member.PlanDigest, *want):
		err = engine.Tell(fmt.Errorf("root %s: in workspace %q and with the apply credentials, its plan differs from the approved one; nothing was applied, plan again", w.tf.target.Root.Name, cmp.Or(w.tf.target.Root.Workspace, "default")))
	}
	if err != nil {
		return err
	}
	return w.handover.copyIn(p)
}
