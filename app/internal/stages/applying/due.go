package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// OnLedger decides from the ledger whether a target needs an apply. The mark summarises the current approvals and
// requests. A CI job stores it, so that the next job can tell whether anything has changed.
func OnLedger(snap *ledger.Snapshot, t Target, now time.Time) (record.Mark, reconcile.Apply, error) {
	if t.Done || t.Refusal != "" {
		return record.Mark{Version: record.Version, Commit: t.Commit}, reconcile.Apply{}, nil
	}
	env, news, newsErr := newsOf(snap, t, now)
	last, err := repository.ReadMark(snap, t.Prefix, t.Policy.Env.Name)
	if err := errors.Join(newsErr, err); err != nil {
		return record.Mark{}, reconcile.Apply{}, err
	}
	return news.Mark(), env.Due(news, last), nil
}

// Resumable reports whether something has happened, such as a new approval, that would let a stopped apply get
// further.
func Resumable(ctx context.Context, client *repository.Client, t Target, now time.Time) (bool, error) {
	if !t.records.StoppedAt(t.Commit) {
		return false, nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	_, news, err := newsOf(snap, t, now)
	return news.Resumes(t.Policy.Env.ByRoot), err
}

// readHolds stores in a the ledger's current approvals, and the freezes, failures and cancels that stop roots. A user's
// retry clears some of those.
func readHolds(a *Apply, snap *ledger.Snapshot, in ApplyInput, t Target, now time.Time) error {
	env, news, newsErr := readNews(snap, t, a.Scope(), now)
	retry, retryErr := a.strategy().isRetry(a, in, snap, env, news)
	a.Seen = news.Approvals
	a.Retry = retry
	env.Retry(rootstate.Scope{All: a.Retry, AskedAt: a.StartedAt})
	env.Follow(a.identities)
	a.Holds = env.Holds
	return errors.Join(newsErr, retryErr)
}

func newsOf(snap *ledger.Snapshot, t Target, now time.Time) (rootstate.Env, rootstate.News, error) {
	scope, err := ScopeOf(snap, t)
	if err != nil {
		return rootstate.Env{}, rootstate.News{}, err
	}
	return readNews(snap, t, scope, now)
}

// readNews returns the environment's records, and what has happened since the target's last apply.
func readNews(snap *ledger.Snapshot, t Target, scope applygates.Scope, now time.Time) (rootstate.Env, rootstate.News, error) {
	env, envErr := repository.ReadEnv(snap, t.Prefix, t.Policy.Env.Name)
	news, err := newsIn(snap, t, scope, env, now)
	return env, news, errors.Join(envErr, err)
}

func newsIn(snap *ledger.Snapshot, t Target, scope applygates.Scope, env rootstate.Env, now time.Time) (rootstate.News, error) {
	approvals, approvalsErr := listApprovals(snap, t, scope, env)
	// A user has recorded a manual deployment. Treat it like an approval, so that a new plan shows what is left.
	byHand, byHandErr := repository.AppliedByHand(snap, t.Prefix, env.Name)
	if byHand != nil {
		approvals = append(approvals, rootstate.Approval{ID: rootstate.ShortHash(string(byHand))})
	}
	earlier, err := history.In(snap, t.Prefix, env.Name).Chain(t.earlier, t.Policy.Env.Wait, t.line, env.Awaited())
	return env.News(t.Commit, approvals, earlier, now), errors.Join(approvalsErr, byHandErr, err)
}

// listApprovals returns the approvals of the unapplied pull requests, and those given at the gates of unapplied
// commits.
func listApprovals(snap *ledger.Snapshot, t Target, scope applygates.Scope, env rootstate.Env) (all []rootstate.Approval, _ error) {
	// A commit stays in the unapplied range while any root lacks it. Its approval is no reason to run the roots that
	// have already applied it.
	unused := func(roots []string, commit string) []string {
		return slices.DeleteFunc(roots, func(root string) bool { return commit != t.Commit && scope.HasApplied(root, commit) })
	}
	for _, m := range scope.Merges {
		if m.Approved == nil || m.Provisional {
			continue
		}
		approval := rootstate.Approval{ID: rootstate.ShortHash(m.Commit)}
		if t.Policy.Env.ByRoot {
			approval.Roots = unused(slices.Collect(maps.Keys(m.Sources)), m.Commit)
		}
		all = append(all, approval)
	}
	for i, m := range scope.Merges {
		lines, err := history.In(snap, t.Prefix, env.Name).AtGates(scope, i)
		if i == 0 {
			lines, err = guards.GateLines(snap, t.Prefix, scope.OpAt(i))
		}
		if err != nil {
			return nil, err
		}
		for n, l := range lines {
			if !l.IsResolution() || cmp.Or(l.Environment, env.Name) != env.Name || project.DriftOf(l.Gate) != 0 {
				continue
			}
			approval := rootstate.Approval{ID: rootstate.ShortHash(fmt.Sprint(l.Op, n, i == 0)), Timestamp: l.Timestamp, Hotfix: project.IsHotfixGate(l.Gate)}
			if t.Policy.Env.ByRoot && env.IsUnread(t.Commit, approval.ID) { // load the plan only for an approval that no apply has seen
				approval.Roots = unused(applygates.MembersOf(guards.ApprovedDocument(snap, t.Prefix, l)), m.Commit)
			}
			all = append(all, approval)
		}
	}
	return all, nil
}
