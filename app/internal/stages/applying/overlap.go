package applying

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// Overlap lets a server start an apply by root while others of the environment are running. The zero value is for
// an apply that runs alone.
type Overlap struct {
	Lease *stage.SharedLease
	// Running are the applies that hold the lease too, as they were last stored. Each has been through [HandOver].
	Running []*Apply
	// Ended are the concurrent applies to which the previous apply left some of its roots.
	Ended []*Apply
}

// Beside returns the input for an apply that may run at the same time as others.
func Beside(in ApplyInput, o Overlap) ApplyInput {
	in.overlap = o
	return in
}

// The reasons why an apply cannot start beside another.
var (
	ErrAlone       = errors.New("it has to wait for the running applies to end")
	ErrNotUnderWay = errors.New("another apply is just starting or ending")
)

// Admits reports whether other applies of the environment may start while this one runs.
func Admits(a *Apply) bool { return a.State.Independent }

// CanOverlap reports whether the applies of an environment may run beside each other.
func CanOverlap(env project.Env) bool { return env.ByRoot && env.WaveGate == "" }

// HasBusy reports whether an apply has skipped some roots because a concurrent apply has them.
func HasBusy(a *Apply) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(a.Stops)), record.Stop.Busy)
}

// Reserved returns the roots that a running apply may still change.
func Reserved(a *Apply) []string { return rootstate.Reserved(a.Passes(), a.Stops) }

// Awaited returns the commits of the concurrent applies that some of this apply's roots wait for.
func Awaited(a *Apply) (commits []string) {
	for _, name := range slices.Sorted(maps.Keys(a.Stops)) {
		if stop := a.Stops[name]; stop.Cause == record.Applying {
			commits = lists.Union(commits, []string{stop.Started})
		}
	}
	return commits
}

// Shows returns the merges whose pull requests should show this apply. If a concurrent apply includes a merge too, its
// pull request shows this apply only if this apply has planned one of the merge's roots.
func Shows(a *Apply) (commits []string) {
	included, awaited := RangeOf(a), Awaited(a)
	planned := slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool { return a.Stops[name].Busy() })
	for _, m := range included.Merges {
		elsewhere := slices.ContainsFunc(awaited, func(other string) bool { return slices.Index(a.Range, other) <= slices.Index(a.Range, m.Commit) })
		if !elsewhere || included.Carries(m, planned...) {
			commits = append(commits, m.Commit)
		}
	}
	return commits
}

// HandOver lets a newer apply start beside a running one. It records what the running apply has finished, and reserves
// its other roots for it. a is a stored copy: the apply itself continues, and learns of this from the ledger.
func HandOver(ctx context.Context, client *repository.Client, a *Apply, now time.Time) error {
	defer repository.SetSnapshot(client, nil)
	return repository.Pushed(client.Ledger.Update(ctx, "Apply continues", a.update(func(snap *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		own, end := env.Own(a.facts(), a.Token), a.end(now)
		end.Reserved = slices.DeleteFunc(Reserved(a), func(name string) bool { return !own(name) })
		if len(end.Reserved) == 0 || !env.CanHandOver(a.Token) {
			return nil, ErrNotUnderWay
		}
		if slices.Equal(end.Reserved, env.ReservedBy(a.Token)) {
			return nil, nil
		}
		return recordPart(a, snap, env, end)
	})))
}

// endBeside records the end of an apply after a newer one has started. It drops the closed gates of roots, because the
// newer apply asks for those approvals.
func endBeside(a *Apply, snap *ledger.Snapshot, env *rootstate.Env, end rootstate.End) ([]ledger.File, error) {
	a.Gates = a.Gates.Without(isClosedRootGate)
	a.handedOver = true
	a.lastReserved = env.ReservedBy(a.Token)
	if !env.CanHandOver(a.Token) { // it is recorded already
		return nil, nil
	}
	return recordPart(a, snap, env, end)
}

// HandedOver reports whether a newer apply started while this one, which has just ended, was running.
func HandedOver(a *Apply) bool { return a.handedOver }

// LeftToOthers reports whether an apply that has just ended had handed one of its roots over to a newer one.
func LeftToOthers(a *Apply, member string) bool {
	return a.handedOver && slices.Contains(a.Members, member) && !slices.Contains(a.lastReserved, member)
}

// DueBeside reports whether a new apply of a commit could get further than its newest one, while others are running.
// running may include the newest.
func DueBeside(ctx context.Context, client *repository.Client, t Target, newest *Apply, running []*Apply, now time.Time) (bool, error) {
	var reserved []string
	for _, a := range running {
		reserved = append(reserved, Reserved(a)...)
	}
	if newest.Set == nil || !newest.ByRoot() || newest.gated() {
		return false, nil
	}
	if RangeOf(newest).Unblocked(newest.Stops, reserved) {
		return true, nil
	}
	// Use this run's own stops. The ledger mixes those of several runs, and may lack those of a running one.
	left := newest.facts().Left(newest.end(now))
	maps.DeleteFunc(left, func(name string, stop record.Stop) bool { return stop.Busy() || slices.Contains(reserved, name) })
	snap, err := client.Snapshot(ctx)
	if err != nil || len(left) == 0 {
		return false, err
	}
	scope, rangeErr := ScopeOf(snap, t)
	env, err := repository.ReadEnv(snap, t.Prefix, t.Policy.Env.Name)
	if err := errors.Join(rangeErr, err); err != nil {
		return false, err
	}
	env.Holds.Stopped = left
	env.Holds.Commit = t.Commit
	env.Holds.Seen = newest.Seen
	news, err := newsIn(snap, t, scope, env, now)
	return news.Resumes(true), err
}

func (o Overlap) admits(env project.Env) error {
	if len(o.Running) > 0 && !CanOverlap(env) {
		return ErrAlone
	}
	return nil
}

func (o Overlap) tokens() (tokens []string) {
	for _, a := range o.Running {
		tokens = append(tokens, a.Token)
	}
	return tokens
}

// busy returns the roots that a session has to leave to the running applies, or nil.
func (o Overlap) busy(ctx context.Context, session *planning.Session, env rootstate.Env) (rootstate.Stops, error) {
	if len(o.Running) == 0 {
		return nil, nil //nolint:nilnil // an empty map
	}
	running := map[string]*run.State{}
	for _, a := range o.Running {
		running[a.Token] = &a.State
	}
	estate, err := planning.Estate(ctx, session)
	return env.Busy(running, estate), err
}

// isQueued reports whether every selected root waits for another apply.
func isQueued(a *Apply) bool {
	return HasBusy(a) && !slices.ContainsFunc(slices.Collect(maps.Keys(a.Set.Members)), func(name string) bool { return !a.Stops[name].Busy() })
}

// mayBeOfOthers returns a function that reports whether another apply may be changing a root.
func mayBeOfOthers(a *Apply) func(member string) bool {
	own := Reserved(a)
	for _, name := range own {
		own = lists.Union(own, a.Upstream[name])
	}
	return func(member string) bool { return !slices.Contains(own, member) && slices.Contains(a.Members, member) }
}

// ownMembers returns the roots that the apply has not handed over.
func (ex *execution) ownMembers(ctx context.Context) ([]string, error) {
	a := ex.apply
	if !a.State.Independent {
		return a.State.Order, nil
	}
	snap, err := ex.in.Client.Ledger.Fetched(ctx) // a handover is pushed from the same clone
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadEnv(snap, a.Prefix, a.Policy.Env.Name)
	own := env.Own(a.facts(), a.Token)
	return slices.DeleteFunc(slices.Clone(a.State.Order), func(name string) bool { return !own(name) }), err
}
