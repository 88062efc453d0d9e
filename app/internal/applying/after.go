package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// afterStop returns why merges wait for the environment that applies them first, or the zero Stop.
func afterStop(snap *ledger.Snapshot, t Target, merges []string, now time.Time) (record.Stop, error) {
	env := t.Policy.Env
	if env.After == "" {
		return record.Stop{}, nil
	}
	stop := record.Stop{Cause: record.After, By: env.After, Merges: merges}
	var last time.Time
	for _, commit := range slices.Backward(merges) {
		m, err := repository.ReadMerge(snap, t.Prefix, env.After, commit)
		if err != nil {
			return stop, err
		}
		if m != nil && m.Status == string(report.Nothing) && len(m.Changed) == 0 {
			continue
		}
		applied, err := repository.FirstWith(snap, t.Prefix, env.After, t.line, commit)
		if err != nil || applied == nil {
			return stop, err
		}
		if at, _ := time.Parse(time.RFC3339Nano, applied.Timestamp); at.After(last) { // checked when it was parsed
			last = at
		}
	}
	if stop.Until = last.Add(env.Wait); env.Wait > 0 && now.Before(stop.Until) {
		return stop, nil
	}
	return record.Stop{}, nil
}

// holdUntried asks for a new approval of each member with a change that the earlier environment got
// past without applying it, because a merge for that environment alone undid it. The holds are not stored.
func (a *Apply) holdUntried(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, t Target) error {
	for i := 0; i < len(a.Merges) && t.Policy.Env.After != "" && a.Set != nil; i++ {
		m := a.Merges[i]
		undoing, err := undoneBy(ctx, client, snap, t, m.Commit)
		if err != nil {
			return err
		}
		for _, name := range slices.Sorted(maps.Keys(a.Set.Members)) {
			if undoing != nil && a.carries(name, m) && !slices.Contains(a.carried(name), undoing.Commit) {
				a.Holds.Holds = slices.Insert(a.Holds.Holds, 0, record.Hold{
					Cause: record.NotApproved, Members: []string{name}, Timestamp: undoing.Timestamp,
					Reason: fmt.Sprintf("would be the first of %s, which %s reverted or changed in %s before it applied there",
						recording.AsIncluded(m).Name, recording.AsIncluded(*undoing).Name, t.Policy.Env.After),
				})
			}
		}
	}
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
