package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Before has the results of earlier applies of the same commit. It authorises nothing: approvals
// are read from the ledger.
type Before struct {
	// Applied maps each root that applied to the upstream outputs that it read.
	Applied map[string][]run.InputRead `json:"applied,omitempty"`
	// Components are the components of those roots.
	Components []string `json:"components,omitempty"`
	// Held maps each root that waits for a round to the upstream outputs that changed.
	Held map[string][]run.InputRead `json:"held,omitempty"`
	// Rounds are the rounds that opened, and Waves the gated waves.
	Rounds []report.Round `json:"rounds,omitempty"`
	Waves  []report.Wave  `json:"waves,omitempty"`
	// Gates and Covering are the gates and merge commits whose approvals authorised the first plan.
	Gates    []Opened `json:"gates,omitempty"`
	Covering []string `json:"covering,omitempty"`
	// Plans are the changes that those applies made, for display.
	Plans []AppliedPlan `json:"plans,omitempty"`
}

// followEarlier takes over the previous apply's progress, if that had the same commit, base and gate.
func followEarlier(a *Apply, earlier *Apply) {
	if earlier == nil || earlier.Commit != a.Commit {
		return
	}
	if earlier.Fresh {
		a.Again = earlier.Again + 1
	}
	sameGate := earlier.Op == a.Op && earlier.Policy.Env.Name == a.Policy.Env.Name && earlier.Policy.Env.Gate == a.Policy.Env.Gate
	if earlier.Base != a.Base || !sameGate {
		return
	}
	b := Before{
		Applied: maps.Clone(earlier.Before.Applied), Components: slices.Clone(earlier.Before.Components), Held: map[string][]run.InputRead{}, Waves: earlier.Waves,
		Gates: earlier.mainGates(), Covering: slices.Clone(earlier.Before.Covering),
	}
	b.Covering = lists.Union(b.Covering, slices.Collect(maps.Keys(earlier.Covering)))
	b.Plans = slices.Concat(earlier.Before.Plans, AppliedPlans(earlier))
	if b.Applied == nil {
		b.Applied = map[string][]run.InputRead{}
	}
	passes := earlier.Passes()
	if passes == nil { // the previous apply never started, so keep its own Before
		b.Held = earlier.Before.Held
		b.Waves = earlier.Before.Waves
	}
	moved := earlier.moved(nil)
	for _, m := range passes.Members() {
		last := earlier.lastPlan(m.Member)
		pendingInLaterPass := m.Status == run.Pending && last != earlier.Set.Members[m.Member]
		switch {
		case m.Status == run.Applied:
			b.Applied[m.Member] = last.Reads
			b.Components = append(b.Components, m.Component)
		case m.Status == run.NoChanges:
		case m.Status == run.Held || len(moved[m.Member]) > 0 || pendingInLaterPass:
			b.Held[m.Member] = moved[m.Member] // even if it failed or was never started
		}
	}
	b.Rounds = openedRounds(earlier)
	a.Before = b
	a.earlierPasses = earlier.Later
	a.Round = max(1, earlier.Round)
}

// openedRounds returns the rounds whose gates a run has passed, each with the digest that was approved.
func openedRounds(a *Apply) (rows []report.Round) {
	opened := a.opened()
	for _, row := range a.Rounds {
		if row.Status == report.WaveWaiting {
			continue
		}
		for _, g := range opened {
			if g.Name == row.Gate && g.Digest == row.Digest {
				row.Digest = g.Approval.Digest
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// mark flags the roots that an earlier run applied with the same inputs, so that a change of outputs alone does not
// apply them again. Otherwise an output such as a timestamp would invalidate its readers forever.
func (b Before) mark(set *planning.PlanSet) {
	for name, reads := range b.Applied {
		if m := set.Members[name]; m != nil {
			m.Done = slices.EqualFunc(m.Reads, reads, func(x, y run.InputRead) bool {
				return x.From == y.From && x.Output == y.Output && x.Hash == y.Hash
			})
		}
	}
}
