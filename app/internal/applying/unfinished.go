package applying

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/runctl"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// unfinishedAttempt returns the last attempt if no apply has finished since, or nil. Nothing but a
// person starts a cancelled commit again, so its hold matters only for a newer one.
func unfinishedAttempt(ctx context.Context, in ApplyInput, t Target) (*record.Attempt, error) {
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	attempt, applied, err := repository.ReadProgress(snap, t.Prefix, in.Env)
	if err != nil || attempt == nil || applied != nil && !repository.Older(t.line, applied.Commit, attempt.Commit) {
		return nil, err
	}
	if attempt.Commit == t.Commit {
		attempt.Hold = nil
	}
	return attempt, nil
}

// attempted reports whether an apply of this commit has started before, and did not finish.
func (a *Apply) attempted() bool { return a.Unfinished != nil && a.Unfinished.Commit == a.Report.Head }

// earlierApprovers returns the approvers of what unfinished attempts applied.
func (a *Apply) earlierApprovers() []string {
	if a.Unfinished == nil {
		return nil
	}
	return slices.Clone(a.Unfinished.ApprovedBy)
}

// usedApprovers returns the approvers of the members that have started.
func (a *Apply) usedApprovers() (names []string) {
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
		for _, member := range p.State.Order {
			if m := p.State.Members[member]; m.Started == 0 || m.Status == run.NoChanges {
				continue
			}
			if names = lists.Union(names, p.ApprovedBy); p == &a.Pass && p.State.Via != record.ViaMerges {
				names = lists.Union(names, a.Report.Approval.ApprovedBy)
			}
			for _, key := range slices.Sorted(maps.Keys(p.Covering)) {
				if slices.Contains(p.Covering[key], member) {
					names = lists.Union(names, a.Approvers[key])
				}
			}
		}
	}
	return names
}

// storeAttempt leaves on the ledger what the next apply needs to know about this one.
func (ex *execution) storeAttempt(ctx context.Context) error {
	a := ex.apply
	if a.Passes().Complete() && !a.byComponents() {
		return nil
	}
	written, err := ex.in.Site.Ledger.Update(ctx, "Apply attempt", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		attempt, _, err := repository.ReadProgress(snap, a.Prefix, a.Policy.Env.Name)
		if err != nil || attempt == nil || attempt.Token != a.Token {
			return nil, err
		}
		before := attempt.JSON()
		if a.byComponents() {
			attempt.Rounds = a.heldForRounds()
		}
		if !a.Passes().Complete() {
			attempt.ApprovedBy, attempt.Hold = lists.Union(attempt.ApprovedBy, a.usedApprovers()), ex.hold(ctx)
		}
		if slices.Equal(before, attempt.JSON()) {
			return nil, nil
		}
		return []ledger.File{{Path: record.AttemptPath(a.Prefix, a.Policy.Env.Name), Content: attempt.JSON()}}, nil
	})
	return repository.Pushed(written, err)
}

// hold returns the hold on the members that a cancel left unfinished, or nil.
func (ex *execution) hold(ctx context.Context) *record.Hold {
	cancelled := runctl.Cancelled(ctx)
	if cancelled == nil {
		return nil
	}
	hold := &record.Hold{Reason: cancelled.Error(), Timestamp: gate.Timestamp(ex.Now())}
	for _, m := range ex.apply.Passes().Members() {
		if m.Status != run.Applied && m.Status != run.NoChanges {
			hold.Members = append(hold.Members, m.Member)
		}
	}
	return hold
}

// EndHold ends the hold after a cancel, because a person has asked for an apply.
func EndHold(ctx context.Context, site *repository.Site, member, env string) error {
	defer repository.SetSnapshot(site, nil)
	prefix := project.LedgerPrefix(member)
	return repository.Pushed(site.Ledger.Update(ctx, "Apply attempt", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		attempt, _, err := repository.ReadProgress(snap, prefix, env)
		if err != nil || attempt == nil || attempt.Hold == nil {
			return nil, err
		}
		attempt.Hold = nil
		return []ledger.File{{Path: record.AttemptPath(prefix, env), Content: attempt.JSON()}}, nil
	}))
}
