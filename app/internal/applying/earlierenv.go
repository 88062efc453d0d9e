package applying

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// readEarlierEnv reads what the environment that applies first has done with the range's merges, and
// holds the members whose changes it never applied.
func (a *Apply) readEarlierEnv(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, t Target) (err error) {
	if t.Policy.Env.After == "" || a.Set == nil {
		return nil
	}
	if a.earlierEnv, err = repository.ReadEarlier(snap, t.Prefix, t.Policy.Env, t.line, RangeOf(a).Carried(slices.Collect(maps.Keys(a.Set.Members))...)); err != nil {
		return err
	}
	undoing := map[string]record.Merge{}
	for _, m := range a.Merges {
		later, err := undoneBy(ctx, client, snap, t, m.Commit)
		if err != nil {
			return err
		} else if later != nil {
			undoing[m.Commit] = *later
		}
	}
	a.Holds.Holds = append(a.facts().Untried(undoing), a.Holds.Holds...)
	return nil
}

// undoneBy returns the merge that edited a commit's changes before the earlier environment applied them, or nil.
func undoneBy(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, t Target, commit string) (undoing *record.Merge, _ error) {
	env := t.Policy.Env.After
	m, mergeErr := repository.ReadMerge(snap, t.Prefix, env, commit)
	applied, err := repository.FirstWith(snap, t.Prefix, env, t.line, commit)
	if err := errors.Join(mergeErr, err); err != nil || m == nil || applied == nil {
		return nil, err
	}
	for _, c := range repository.Between(t.line, applied.Commit, commit) {
		later, err := repository.ReadMerge(snap, t.Prefix, env, c.SHA)
		if err != nil {
			return nil, err
		}
		if later == nil || len(lists.Among(m.Changed, later.Changed)) == 0 {
			continue
		}
		// Making the commit's change again alters nothing where it is intact.
		again, err := client.Clone.Replay(ctx, m.Base, commit, c.SHA)
		if err != nil {
			return nil, err
		}
		if lost, err := client.Clone.ChangedFiles(ctx, c.SHA, cmp.Or(again, commit)); err != nil {
			return nil, err
		} else if len(lost) == 0 {
			break
		}
		undoing = later
	}
	return undoing, nil
}
