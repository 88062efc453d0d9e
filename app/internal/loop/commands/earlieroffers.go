package commands

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// earlierOffer is a plan that has waited at a gate, and may since have moved to the gate of a newer commit.
type earlierOffer struct {
	openGate

	// stillWaits reports that approving it would let roots apply.
	stillWaits bool
}

// lineTest reports whether a command names an approve line of an environment.
type lineTest func(env string, line report.Line) bool

// earlierOffer returns the newest offer at an unapplied commit that a command names. It has no op if there is none.
func (f *applyGateFinder) earlierOffer(ctx context.Context, isNamed lineTest) (none earlierOffer, _ error) {
	runs, err := f.waitingRuns(ctx)
	if err != nil {
		return none, err
	}
	for _, run := range runs {
		offer, err := f.earlierOfferIn(ctx, &run.apply, isNamed)
		if err != nil || offer.line.Op != "" {
			return offer, err
		}
	}
	return none, nil
}

func (f *applyGateFinder) earlierOfferIn(ctx context.Context, a *applying.Apply, isNamed lineTest) (none earlierOffer, _ error) {
	snap, err := f.client.Snapshot(ctx)
	if err != nil {
		return none, err
	}
	scope := a.Scope()
	for position := range scope.Merges {
		lines, err := guards.GateLines(snap, a.Prefix, scope.OpAt(position))
		if err != nil {
			return none, err
		}
		for _, pending := range slices.Backward(lines) {
			if !scope.IsOffer(pending) {
				continue
			}
			plan, err := guards.CurrentPlan(snap, a.Prefix, pending)
			if err != nil {
				return none, err
			}
			line := report.Line{Op: pending.Op, Gate: pending.Gate, Digest: pending.PlanDigest, Sources: plan.Sources, Project: a.Project}
			if plan.Sources != "" && isNamed(scope.Env.Name, line) {
				return f.offerAt(snap, a, position, line, plan)
			}
		}
	}
	return none, nil
}

// offerAt compares an offer at the apply's merge with the given position with the plans that wait now.
func (f *applyGateFinder) offerAt(snap *ledger.Snapshot, a *applying.Apply, position int, line report.Line, plan guards.WaitingPlan) (earlierOffer, error) {
	scope := a.Scope()
	offered, err := guards.ApprovedSide(snap, a.Prefix, plan.Document, plan.Sources)
	var waiting []cover.Side
	for _, g := range applying.ClosedGates(a) {
		if g.Kind == applygates.Root || g.Kind == applygates.Round {
			waiting = append(waiting, g.Plan.Side())
		}
	}
	g := openGate{line: line, policy: a.Policy, scope: scope}
	g.reviewRule = func(ctx context.Context) (*gate.ReviewRule, error) {
		return history.ReviewRule(ctx, f.client, scope.At(position), line.Gate, offered.Doc)
	}
	return earlierOffer{openGate: g, stillWaits: scope.StillWaits(position, offered, waiting)}, err
}

// orEarlierOffer returns gates, unless the command's line names none of them. It then returns the line's own gate, if
// that plan still waits.
func (q *request) orEarlierOffer(ctx context.Context, gates []openGate) ([]openGate, error) {
	if _, why := q.pick(gates); why.NamesGate() || q.aboutPull() {
		return gates, nil
	}
	offer, err := q.applyGates().earlierOffer(ctx, func(_ string, line report.Line) bool { return q.line().Names(line) })
	if err != nil || !offer.stillWaits {
		return gates, err
	}
	return []openGate{offer.openGate}, nil
}
