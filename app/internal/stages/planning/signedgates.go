package planning

import (
	"context"

	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

// checkSignedGates refuses an entry of identity.gates that guards nothing. A pull request is judged by its result,
// and an apply by the branch's tip, so that a correction ends the refusal. An apply goes on if the entry does
// not seem to be for an environment, because it may have been approved under an earlier release.
func (in PlanInput) checkSignedGates(ctx context.Context) (warnings []string, err error) {
	if in.Checkout == nil || in.Checkout.Workspace == nil || !in.Checkout.Workspace.Declaration.Identity.NeedsSigners() {
		return nil, nil
	}
	w := *in.Checkout.Workspace
	applies := in.Onto == "" && in.KeepTrees && in.Env.DeclaredAt != ""
	if applies {
		w.Declaration, err = in.Site.Declaration(ctx, in.Env.DeclaredAt)
		if err != nil {
			return nil, err
		}
	}
	for _, gate := range declare.UndeclaredGates(in.Checkout.Dir, &w, in.Env.Gate, in.Env.WaveGate) {
		if in.Onto != "" || applies && gate.ForEnv {
			return nil, failure.Refusef("%s", gate.Problem)
		}
		warnings = append(warnings, gate.String())
	}
	return warnings, nil
}
