package history

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/record"
)

// Idle returns, by root, the merges that it has passed with an empty plan. former are the environments whose
// states this one has got. roots lists the present roots, and is called only if there is a record to follow.
func (r Records) Idle(former []string, roots func() []rootstate.Identity) (map[string]record.Idle, error) {
	var env rootstate.Env
	for _, name := range append([]string{r.env}, former...) {
		records, err := repository.ReadStates(r.snap, r.prefix, name)
		if err != nil {
			return nil, err
		}
		env.Inherit(records)
	}
	if len(env.States.Idle) > 0 {
		env.Follow(roots())
	}
	return env.States.Idle, nil
}

// Unreviewed returns the merges that some roots, or all if roots is nil, have deployed without an approval.
func (r Records) Unreviewed(roots []string) ([]cover.Included, error) {
	records, err := repository.ReadStates(r.snap, r.prefix, r.env)
	return rootstate.Range{}.Unreviewed(records.States.Idle, roots), err
}

// UnreviewedInputs returns the inputs that merges changed with an empty plan and without their owners. That
// code takes effect with the root's next changes.
func UnreviewedInputs(ctx context.Context, clone *git.Clone, merges []record.IdleMerge, inputs *tfscan.Inputs) (changed []string, _ error) {
	for _, m := range merges {
		if !m.Unreviewed {
			continue
		}
		base := cmp.Or(m.Base, m.Commit+"^")
		if _, err := clone.TreeOf(ctx, base); err != nil { // a shallow clone may lack it
			return inputs.Files(), context.Cause(ctx)
		}
		edited, err := clone.ChangedFiles(ctx, base, m.Commit)
		if err != nil {
			return nil, err
		}
		changed = append(changed, CodeAmong(ctx, clone, inputs, edited, base, m.Commit)...)
	}
	return changed, nil
}
