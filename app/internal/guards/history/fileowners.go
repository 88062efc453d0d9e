package history

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// requireFileOwners calls Range.RequireFileOwners for each merge whose change to an owned input has not run.
func (r planReader) requireFileOwners(ctx context.Context, plans []cover.Merge, fresh gate.Plan) error {
	if fresh.Doc == nil || len(plans) == 0 {
		return nil
	}
	roots := slices.DeleteFunc(gates.MembersOf(fresh.Doc), func(root string) bool { return len(fresh.ChangedInputs(root)) == 0 })
	if len(roots) == 0 {
		return nil
	}
	rules, _, err := repository.OwnerRules(ctx, r.Site.Approvers(r.Policy.Env, nil), r.snap, r.Scope.Member)
	if err != nil {
		return err
	}
	needsOf := func(root string, files []string) []gate.Need {
		return fresh.NeedsByRules(root, project.FileOwners(rules, root, files))
	}
	roots = slices.DeleteFunc(roots, func(root string) bool { return len(needsOf(root, fresh.ChangedInputs(root))) == 0 })
	require := func(m record.Merge, root string) error {
		files, err := r.Site.Clone.ChangedFiles(ctx, cmp.Or(m.Base, m.Commit+"^"), m.Commit)
		r.Scope.RequireFileOwners(plans, rootstate.FileChange{Merge: m, Root: root, Needs: needsOf(root, lists.Among(fresh.ChangedInputs(root), files))}, needsOf)
		return err
	}
	for _, root := range roots {
		for _, m := range r.Scope.NotRun(root, r.Scope.Idle[root]) {
			if err := require(m, root); err != nil {
				return err
			}
		}
	}
	return nil
}
