package applying

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// catchUp copies the results that the ledger has into a stored run, which lacks them if the database failed or was
// restored from a backup. If the ledger shows that the run has ended, catchUp ends it without writing anything.
func catchUp(ctx context.Context, a *Apply, client *repository.Client, now time.Time) error {
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	recorded, err := repository.ReadRunChanges(snap, a.Prefix, a.Policy.Env.Name, a.Commit, a.Token)
	if err != nil {
		return err
	}
	open := slices.ContainsFunc(a.Passes().Members(), func(m *run.MemberState) bool { return !m.Status.Final() })
	for _, root := range recorded.Roots {
		adoptOutcome(a, root)
	}
	a.caughtUp = recorded.Ended && open
	if !a.caughtUp {
		return nil
	}
	state := &a.current().State
	for name, nothing := range a.current().Set.Nothing() {
		if nothing && a.Stops[name].Cause == "" {
			a.Passes().Adopt(name, run.Outcome{NoChanges: true})
		}
	}
	state.Recover()
	if _, done := a.Passes().Done(); !done {
		state.Halt("superseded: the ledger has a later result than the database, so the rest is planned again")
	}
	if left := a.facts().Left(a.end(now)); a.ByRoot() && len(left) > 0 {
		a.Pending = a.span().Carried(slices.Collect(maps.Keys(left))...)
	}
	conclude(a)
	return nil
}

func adoptOutcome(a *Apply, root record.RootChanges) {
	var outcome run.Outcome
	switch root.Outcome {
	case record.OutcomeApplied:
	case record.OutcomeFailed:
		outcome.Error = "the ledger says that its apply failed; the error was lost with the database"
	default:
		return
	}
	if !a.Passes().Adopt(root.Root, outcome) {
		return
	}
	if root.Outcome == record.OutcomeFailed {
		a.Passes().Member(root.Root).Resources = root.Resources
	}
	if stored := a.lastPlan(root.Root).Planned.Stored; stored != nil {
		stored.Created = map[string]string{}
		for _, r := range root.Resources {
			stored.Created[r.Address] = cmp.Or(r.Created, stored.Created[r.Address])
		}
	}
}

// CaughtUp reports whether a resumed apply had ended before, according to the ledger.
func CaughtUp(a *Apply) bool { return a.caughtUp }

// confirmUnknown finds the roots whose result the previous attempt did not see, and whose new plan is empty, which
// proves that they applied. It returns them with that attempt's corrected record.
func confirmUnknown(a *Apply, snap *ledger.Snapshot) (roots []string, _ []ledger.File, _ error) {
	if a.Follows == "" || a.Correction != nil || a.Set == nil {
		return nil, nil, nil
	}
	earlier, err := repository.ReadRunChanges(snap, a.Prefix, a.Policy.Env.Name, a.Commit, a.Follows)
	nothing := a.Set.Nothing()
	for i, root := range earlier.Roots {
		if root.Outcome == record.OutcomeUnknown && nothing[root.Root] && earlier.Cause == a.cause() {
			earlier.Roots[i].Outcome = record.OutcomeApplied
			roots = append(roots, root.Root)
		}
	}
	if len(roots) == 0 {
		return nil, nil, err
	}
	return roots, []ledger.File{{Path: record.ChangesPath(a.Prefix, earlier.Env, earlier.Commit, a.Follows), Content: earlier.JSON()}}, nil
}

// noteConfirmed adds the changes of the roots that confirmUnknown finds to what this commit has applied.
func noteConfirmed(a *Apply, snap *ledger.Snapshot) error {
	roots, _, err := confirmUnknown(a, snap)
	for i, p := range slices.Backward(a.Before.Plans) {
		if at := slices.Index(roots, p.Member); at >= 0 && p.Tried != nil {
			roots = slices.Delete(roots, at, at+1)
			a.Before.Plans[i] = AppliedPlan{Member: p.Member, Entries: SumOf(p.Entries, p.Tried), Details: a.Set.Details()[p.Member], Cover: p.Cover, ConfirmedBy: a.Token}
		}
	}
	return err
}

// Confirmed returns the roots whose earlier apply had an unknown result, and which this apply has found to be
// complete.
func Confirmed(a *Apply) (roots []string) {
	for _, p := range a.Before.Plans {
		if p.ConfirmedBy != "" && p.ConfirmedBy == a.Token {
			roots = append(roots, p.Member)
		}
	}
	return roots
}

// Abandoned reports whether the ledger has running steps of an attempt that the newest stored run does not know, as
// after a restore of the database.
func Abandoned(t Target, newest *Apply) bool {
	token := t.follows()
	return token != newest.Token && token != newest.Follows && slices.ContainsFunc(t.records.Holds.Running, func(s record.Running) bool {
		return s.Token == token && s.Commit == t.Commit
	})
}
