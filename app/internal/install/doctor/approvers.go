package doctor

import (
	"context"
	"slices"

	source "github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/central"
)

// approvers reports the listed people and teams under whose names nobody can approve. It is silent if none is listed.
func (r *repository) approvers(ctx context.Context) (out []finding) {
	lists := central.DeclaredLists(r.workspace.Declaration, r.Config.DefaultEnv)
	for _, env := range r.envs() {
		lists = append(lists, central.RuleLists(env.Central)...)
	}
	faults, err := source.NameFaults(ctx, r.forge, r.repo, lists)
	for _, fault := range faults {
		f := warning("%s", fault.Message).fixBy("%s", fault.Fix)
		if fault.Blocks {
			f.status = Failed
		}
		out = append(out, f)
	}
	if err != nil {
		out = append(out, unchecked("%v", err))
	}
	if len(out) == 0 && slices.ContainsFunc(lists, func(list central.NameList) bool { return len(list.Names) > 0 }) {
		return []finding{passed("the listed people and teams of this forge exist")}
	}
	return out
}
