package applying

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/runctl"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// unfinishedAttempt returns the last attempt if its outcome has not been recorded since, or nil.
// It also gives the apply what earlier attempts changed.
func unfinishedAttempt(ctx context.Context, in ApplyInput, t Target, a *Apply) (*record.Attempt, error) {
	snap, err := in.Site.Snapshot(ctx)
	if err == nil {
		err = a.readAttempted(snap)
	}
	if err != nil {
		return nil, err
	}
	attempt, applied, err := repository.ReadProgress(snap, t.Prefix, in.Env)
	if err != nil || attempt == nil || attempt.Settled || applied != nil && !repository.Older(t.line, applied.Commit, attempt.Commit) {
		return nil, err
	}
	return attempt, nil
}

// unfinishedMembers returns the members that have to be planned even if their changes were reverted.
func (a *Apply) unfinishedMembers() (names []string) {
	for name, stop := range a.Holds.Stopped {
		if stop.Started != "" && a.Correction == nil {
			names = append(names, name)
		}
	}
	return names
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
			names = lists.Union(names, a.approversOf(p, member))
		}
	}
	return names
}

// approversOf returns who approved a member, apart from the approvals of some merge commits.
func (a *Apply) approversOf(p *Pass, member string, except ...string) (names []string) {
	if names = lists.Union(names, p.ApprovedBy); p == &a.Pass && p.State.Via != record.ViaMerges {
		names = lists.Union(names, a.Report.Approval.ApprovedBy)
	}
	for _, key := range slices.Sorted(maps.Keys(p.Covering)) {
		if slices.Contains(p.Covering[key], member) && !slices.Contains(except, key) {
			names = lists.Union(names, a.Approvers[key])
		}
	}
	return names
}

// storeAttempt leaves on the ledger what the next apply needs to know about this one. complete
// reports that the commit will be recorded as applied.
func (ex *execution) storeAttempt(ctx context.Context, complete bool) error {
	a := ex.apply
	if complete && !a.byComponents() {
		return nil
	}
	cancelled := runctl.Cancelled(ctx)
	written, err := ex.in.Site.Ledger.Update(ctx, "Apply attempt", func(snap *ledger.Snapshot) (files []ledger.File, _ error) {
		attempt, _, err := repository.ReadProgress(snap, a.Prefix, a.Policy.Env.Name)
		if err != nil || attempt == nil || attempt.Token != a.Token {
			return nil, err
		}
		before, stops := attempt.JSON(), a.finalStops(cancelled != nil)
		if a.byComponents() {
			attempt.Rounds = a.heldForRounds()
		}
		if !complete {
			attempt.ApprovedBy = lists.Union(attempt.ApprovedBy, a.usedApprovers())
			attempt.Passed = a.passed()
			files, err = a.holdsFiles(snap, stops, cancelled, ex.Now())
		}
		if err == nil && !complete {
			var states []ledger.File
			states, err = a.statesFiles(snap, false)
			files = append(files, states...)
		}
		if err == nil && a.byRoot() {
			var part []ledger.File
			part, err = a.partFiles(snap, stops, ex.Now())
			files, attempt.Settled, attempt.Started = append(files, part...), true, nil
		}
		if !slices.Equal(before, attempt.JSON()) {
			files = append(files, ledger.File{Path: record.AttemptPath(a.Prefix, a.Policy.Env.Name), Content: attempt.JSON()})
		}
		changes, changesErr := a.changesFiles(snap, true)
		return append(files, changes...), errors.Join(err, changesErr)
	})
	return repository.Pushed(written, err)
}
