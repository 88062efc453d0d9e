package planning

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// checkSignedGates refuses an entry of identity.gates that guards nothing. A pull request is judged by its result,
// and an apply by the branch's tip, so that a correction ends the refusal. An entry that resembles no gate may be
// for a command's flag, so it stops only the pull requests that can have caused it.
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
	gates := declare.UndeclaredGates(in.Checkout.Dir, &w, in.Env.Gate, in.Env.WaveGate)
	var edited []string
	if len(gates) > 0 && in.Onto != "" {
		edited, err = in.Site.Clone.ChangedFiles(ctx, in.Onto, in.Checkout.Commit)
		if err != nil {
			return nil, err
		}
	}
	declares := slices.ContainsFunc(edited, project.IsDeclaration) || touchesAny([]string{"**/*.op.*"}, edited)
	for _, gate := range gates {
		if declares || gate.Misspelt && (applies || in.Onto != "") {
			return nil, failure.Refusef("%s", gate.Problem)
		}
		warnings = append(warnings, gate.String())
	}
	return warnings, nil
}
