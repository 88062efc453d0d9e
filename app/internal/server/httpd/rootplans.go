package httpd

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// storedPlans returns some plans of a root from the database. The ledger lacks those of runs that had nothing to
// do or did not finish, which can be the only ones of an adopted root.
func (h *rootPages) storedPlans(ctx context.Context, repo store.Repo, at inventory.Place, root inventory.Root, names lineage.Names, runs []storage.ListedRun) (plans []changelog.ResourcePlan, _ error) {
	nameAt := func(commit, timestamp string) string {
		return names.Had(record.Changes{Commit: commit, Timestamp: timestamp}, root.Name)
	}
	listed := map[int64]storage.ListedRun{}
	var ids []int64
	for _, run := range runsWithPlans(root, runs) {
		listed[run.ID] = run
		ids = append(ids, run.ID)
	}
	err := h.facts.EachRun(ctx, ids, func(run hosting.Run) {
		started := cmp.Or(run.Apply.StartedAt, gate.Timestamp(listed[run.ID].Created))
		if plan, found := planIn(run.Apply, nameAt(listed[run.ID].Commit, started), started); found {
			plans = append(plans, plan)
		}
	})
	if err != nil || len(plans) > 0 || root.Applied.Pull == 0 {
		return plans, err
	}
	ofPull, err := h.facts.Earlier(ctx, repo.Repo, root.Applied.Pull, at.Env, at.Project, digest.Digest{})
	if len(ofPull) > 0 {
		planned := gate.Timestamp(ofPull[0].PlannedAt)
		if plan, found := changelog.ResourcePlanOf(ofPull[0].Document, nameAt(root.Applied.Commit, planned), planned, false); found {
			plans = append(plans, plan)
		}
	}
	return plans, err
}

// runsWithPlans picks the few runs that are most likely to have planned a root, because a run's state is large.
// A summary does not name the roots that had nothing to apply.
func runsWithPlans(root inventory.Root, runs []storage.ListedRun) (picked []storage.ListedRun) {
	const each = 2
	for _, likely := range []func(storage.ListedRun) bool{
		func(storage.ListedRun) bool { return true },
		func(run storage.ListedRun) bool { return slices.Contains(run.RootNames(), root.Name) },
		func(run storage.ListedRun) bool {
			return run.Commit == root.Applied.Commit || slices.Contains(run.Numbers(), root.Applied.Pull)
		},
	} {
		found := slices.DeleteFunc(slices.Clone(runs), func(run storage.ListedRun) bool { return !likely(run) })
		picked = append(picked, found[:min(each, len(found))]...)
	}
	slices.SortFunc(picked, func(a, b storage.ListedRun) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(picked, func(a, b storage.ListedRun) bool { return a.ID == b.ID })
}

// planIn returns the last plan that a run made of a root.
func planIn(a *applying.Apply, root, started string) (changelog.ResourcePlan, bool) {
	for _, p := range slices.Backward(append([]*applying.Pass{&a.Pass}, a.Further()...)) {
		if p.Set == nil || p.Set.Document == nil || p.Set.Members[root] == nil || p.Set.Members[root].Done {
			continue
		}
		state := p.State.Members[root]
		applied := p.Set.Nothing()[root] || state != nil && state.Status == run.Applied
		plan, found := changelog.ResourcePlanOf(p.Set.Document, root, started, applied)
		if found {
			if !applied {
				undoMoves(plan.Addresses, p.Set, root)
			}
			return plan, true
		}
	}
	return changelog.ResourcePlan{}, false
}

// undoMoves restores the addresses that resources have until a plan applies.
func undoMoves(addresses []string, set *planning.PlanSet, root string) {
	from := map[string]string{}
	for _, move := range set.Members[root].Planned.Details.Moved {
		from[move.To] = move.From
	}
	for i, address := range addresses {
		addresses[i] = cmp.Or(from[address], address)
	}
}
