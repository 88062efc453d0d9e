package applying

import (
	"context"
	"maps"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// StopsSoFar returns the roots that a running apply has stopped, including those that failed and their dependents. The
// ledger has them only once the apply ends or hands over.
func StopsSoFar(a *Apply) rootstate.Stops {
	stops := rootstate.FailedSoFar(a.Passes().Members(), a.Upstream)
	maps.Copy(stops, a.Stops)
	return stops
}

// UnrecordedStops is StopsSoFar without the roots that a newer apply may have retried.
func UnrecordedStops(ctx context.Context, client *repository.Client, a *Apply) (rootstate.Stops, error) {
	snap, err := client.Ledger.Fetched(ctx) // a handover is pushed from the same clone
	if err != nil {
		return nil, err
	}
	env, err := repository.ReadEnv(snap, a.Prefix, a.Policy.Env.Name)
	return unrecordedStops(env, a), err
}

func unrecordedStops(env rootstate.Env, a *Apply) rootstate.Stops {
	if !Admits(a) || !env.CanHandOver(a.Token) {
		return nil
	}
	own := env.Own(a.facts(), a.Token)
	stops := StopsSoFar(a)
	maps.DeleteFunc(stops, func(root string, _ record.Stop) bool { return !own(root) || a.Stops[root].Cause != "" })
	return stops
}

// stoppedNow adds to the recorded stops those of the running applies.
func stoppedNow(env rootstate.Env, running []*Apply) rootstate.Stops {
	stops := rootstate.Stops{}
	maps.Copy(stops, env.Holds.Stopped)
	for _, a := range running {
		maps.Copy(stops, unrecordedStops(env, a))
	}
	return stops
}
