package rootstate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Stops says by root why it may not start, or did not finish. A root that is not listed has no reason.
type Stops map[string]record.Stop

// Waits returns the stops that no approval ends: freezes, earlier environments, reverts and lost steps.
func (s Stops) Waits() Stops {
	waits := maps.Clone(s)
	maps.DeleteFunc(waits, func(_ string, stop record.Stop) bool {
		return stop.Cause != record.Frozen && stop.Cause != record.After && stop.Cause != record.Reverted && !stop.Cause.Lost()
	})
	return waits
}

// Decide returns the roots that may not start, each with its reason. covered has each root's verdict, including the
// verdicts that open gates give.
func (a Apply) Decide(covered cover.Report, now time.Time) Stops {
	verdicts := map[string]cover.Verdict{}
	stops := Stops{}
	for _, v := range covered.Members {
		verdicts[v.Member] = v
	}
	for root := range a.Plans {
		if stop := a.ownStop(root, verdicts[root], now); stop.Cause != "" {
			stops[root] = stop
		}
	}
	if a.ByRoot {
		return a.stopHigherOrders(a.stopDependents(a.stopUpstreamOfLost(stops)))
	}
	return a.stopAll(stops)
}

// ownStop returns the first reason why a root may not start, whatever the other roots do, or the zero Stop.
func (a Apply) ownStop(root string, v cover.Verdict, now time.Time) record.Stop {
	p := a.Plans[root]
	hold := a.HoldOn(root)
	wait := a.wait(root, now)
	awaitsRetry := needsRetry(hold.Cause) && (a.ByRoot || v.Code == cover.CodeHeld)
	switch {
	case a.Busy[root].Busy():
		return a.Busy[root]
	case a.Approved:
		return wait
	case p.Failed:
		return record.Stop{Cause: record.PlanFailed}
	case v.Status == cover.Uncovered && awaitsRetry:
		return record.Stop{Cause: hold.Cause, Started: a.StartedAt(root)}
	case wait.Cause != "" && a.ByRoot: // if all roots apply together, the approval comes first
		return wait
	case a.NeedsApproval(v):
		return record.Stop{Cause: record.NotApproved}
	case v.Status == cover.Covered && p.Wave < a.OnlyWave: // an earlier wave, which another run applies
		return record.Stop{Cause: record.NotStarted}
	}
	return record.Stop{}
}

// wait returns the freeze, the lost step, the revert or the earlier environment that a root waits for, or the zero Stop.
func (a Apply) wait(root string, now time.Time) record.Stop {
	p := a.Plans[root]
	h := a.Histories[root]
	if freeze := a.Holds.Freeze(root); freeze != nil && p.Runs {
		return record.Stop{Cause: record.Frozen, By: freeze.By}
	}
	if stop := a.lost(root); stop.Cause != "" {
		return stop
	}
	if stop := a.Reverted[root]; stop.Cause != "" && p.Runs {
		return stop
	}
	if a.Path != GreenApply || p.Hotfix {
		return record.Stop{}
	}
	return a.Earlier.stop(lists.Union(slices.Clone(h.Awaits), h.Reads), now)
}

// Waits reports whether any root has a reason to wait that no approval ends.
func (a Apply) Waits(now time.Time) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(a.Plans)), func(root string) bool { return a.wait(root, now).Cause != "" })
}

// stopDependents adds the roots that depend on a stopped one, or share its group.
func (a Apply) stopDependents(stops Stops) Stops {
	stopped := slices.Sorted(maps.Keys(stops))
	for root, p := range a.Plans {
		if first := lists.Among(stopped, slices.Concat(a.Upstream[root], p.Group)); len(first) > 0 && stops[root].Cause == "" {
			stops[root] = record.Stop{Cause: record.Dependency, By: first[0]}
		}
	}
	return stops
}

// stopHigherOrders adds the roots whose order setting is higher than that of a stopped root.
func (a Apply) stopHigherOrders(stops Stops) Stops {
	if len(stops) == 0 {
		return stops
	}
	lowest := slices.MinFunc(slices.Collect(maps.Keys(stops)), func(x, y string) int {
		return cmp.Or(cmp.Compare(a.Plans[x].Order, a.Plans[y].Order), cmp.Compare(a.Plans[x].Wave, a.Plans[y].Wave), cmp.Compare(x, y))
	})
	for root, p := range a.Plans {
		if p.Order > a.Plans[lowest].Order && stops[root].Cause == "" {
			stops[root] = record.Stop{Cause: record.Dependency, By: lowest}
		}
	}
	return stops
}

// Frozen returns the roots that a drift correction leaves out: frozen ones whose code would run, and their
// dependents. It returns none if nothing else has changes, so that the correction waits for the unfreeze.
func (a Apply) Frozen() Stops {
	stops := Stops{}
	for root, p := range a.Plans {
		if freeze := a.Holds.Freeze(root); freeze != nil && p.Runs {
			stops[root] = record.Stop{Cause: record.Frozen, By: freeze.By}
		}
	}
	stops = a.stopDependents(stops)
	for root, p := range a.Plans {
		if p.Runs && stops[root].Cause == "" {
			return stops
		}
	}
	return nil
}

// stopAll is for an environment whose roots apply together. There, one stopped root or a closed gate stops every root
// with changes.
func (a Apply) stopAll(stops Stops) Stops {
	if a.Approved && len(stops) == 0 {
		return stops
	}
	for root, p := range a.Plans {
		// If the last apply advanced roots separately, only a root's recorded stop shows that it was partly applied. An
		// empty plan then does not prove that the root is unchanged.
		partlyApplied := a.Unfinished == "" && a.StartedAt(root) != ""
		unchanged := p.Empty && !partlyApplied && !a.Holds.Stopped[root].Busy()
		switch cause := stops[root].Cause; {
		case unchanged && cause == record.NotApproved: // only other roots of its group have changes
			delete(stops, root)
		case !unchanged && cause == "":
			stops[root] = record.Stop{Cause: record.NotStarted}
		}
	}
	return stops
}
