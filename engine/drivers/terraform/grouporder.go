package terraform

import (
	"context"
	"errors"
	"fmt"
	"slices"

	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// planInOrder plans the generated root. If a member and one that it depends on both destroy something, it plans
// again with a state that makes the dependent go first.
func (grp *group) planInOrder(ctx context.Context) (madePlan, error) {
	w := grp.root
	warnings := w.tf.warnings
	made, err := w.plan(ctx, planFile, grp.sink)
	if err != nil {
		return made, err
	}
	order := plans.DestroyOrder(made.json, grp.upstream())
	if len(order) == 0 {
		return made, nil
	}
	w.tf.secrets.log(grp.sink, "chant: planning again, so that dependent roots destroy first")
	w.tf.warnings = warnings
	if err := errors.Join(w.tf.private.RemoveAll(savedPlan), w.tf.runDir.RemoveAll(planFile), grp.writeState(states.Depend(grp.joined, order))); err != nil {
		return madePlan{}, fmt.Errorf("ordering the destroys of the group %s: %w", grp.t.Group, err)
	}
	return w.plan(ctx, planFile, grp.sink)
}

// upstream lists, by ID, the members that each one depends on, directly or not.
func (grp *group) upstream() map[string][]string {
	ids, upstream := map[string]string{}, map[string][]string{}
	for _, m := range grp.members { // each after those that it depends on
		ids[m.Target.Member] = m.id
		names := slices.Clone(m.After)
		for _, r := range m.Reads {
			names = append(names, r.Member)
		}
		var all []string
		for _, name := range names {
			all = append(append(all, ids[name]), upstream[ids[name]]...)
		}
		upstream[m.id] = slices.Compact(slices.Sorted(slices.Values(all)))
	}
	return upstream
}
