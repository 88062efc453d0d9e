package history

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// requireFileOwners marks the plans that must not cover a root because the code owners of its changed files have not
// approved. Otherwise the approval of another merge could replace theirs.
func (r planReader) requireFileOwners(ctx context.Context, plans []cover.Merge, fresh gate.Plan) error {
	if fresh.Doc == nil || len(plans) == 0 {
		return nil
	}
	roots := slices.DeleteFunc(applygates.MembersOf(fresh.Doc), func(root string) bool { return len(fresh.ChangedInputs(root)) == 0 })
	if len(roots) == 0 && len(plans) == 1 {
		return nil
	}
	rules, _, err := repository.OwnerRules(ctx, r.Client.Approvers(r.Policy.Env, nil), r.snap, r.Scope.Project)
	if err != nil {
		return err
	}
	needsOf := func(root string, files []string) []gate.Need {
		return fresh.NeedsByRules(root, project.FileOwners(rules, root, files))
	}
	for _, root := range roots {
		if len(needsOf(root, fresh.ChangedInputs(root))) == 0 {
			continue
		}
		merges := r.Scope.NotRun(root, r.Scope.Idle[root])
		edited, err := r.editedBy(ctx, merges)
		if err != nil {
			return err
		}
		for i, files := range applygates.InputsByMerge(merges, edited, root, fresh.ChangedInputs(root)) {
			r.Scope.RequireFileOwners(plans, rootstate.FileChange{Merge: merges[i], Root: root, Needs: needsOf(root, files)}, needsOf)
		}
	}
	applygates.RequireOwnersOfUnseen(plans, fresh, rules)
	return nil
}

// editedBy returns the changed files of each merge.
func (r planReader) editedBy(ctx context.Context, merges []record.Merge) (edited [][]string, _ error) {
	for _, m := range merges {
		files, err := r.Client.Clone.ChangedFiles(ctx, cmp.Or(m.Base, m.Commit+"^"), m.Commit)
		if err != nil {
			return nil, err
		}
		edited = append(edited, files)
	}
	return edited, nil
}
