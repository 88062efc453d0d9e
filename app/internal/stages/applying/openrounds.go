package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// coverByRounds marks a root as covered if an approved round of this commit had its plan with the same inputs. Such a
// root waited for its upstream in that round, or failed in it. The result is opened with the gates of those rounds
// added.
func (ex *execution) coverByRounds(ctx context.Context, snap *ledger.Snapshot, set *planning.PlanSet, covered cover.Report, opened []Opened) ([]Opened, error) {
	opened = slices.Clone(opened)
	for i, v := range covered.Members {
		p := lastLaterPass(ex.apply, v.Member)
		if v.Status != cover.Uncovered || p == nil || !p.leftInRound(v.Member, set) {
			continue
		}
		approved, err := ex.roundCovers(ctx, snap, p, set, v.Member)
		if err != nil {
			return nil, err
		}
		if approved {
			covered.Members[i] = cover.Verdict{Member: v.Member, Status: cover.Covered}
			opened = append(opened, slices.DeleteFunc(slices.Clone(p.Opened), func(g Opened) bool { return slices.Contains(opened, g) })...)
		}
	}
	return opened, nil
}

// lastLaterPass returns the newest pass that planned a root again, in this apply or the previous one.
func lastLaterPass(a *Apply, member string) *Pass {
	for _, p := range slices.Backward(slices.Concat(a.earlierPasses, a.Later)) {
		if p.State.Members[member] != nil {
			return p
		}
	}
	return nil
}

func (g Opened) isRound() bool { return project.ParseGate(g.Gate).Suffix == project.RoundSuffix }

// leftInRound reports whether p is an approved round that did not finish a root, and whether the root's plan in later
// reads the same upstream outputs as its plan in p.
func (p *Pass) leftInRound(member string, later *planning.PlanSet) bool {
	state := p.State.Members[member]
	if !slices.ContainsFunc(p.Opened, Opened.isRound) || state.Status == run.Applied || state.Status == run.NoChanges {
		return false
	}
	return len(state.Reads) == 0 && len(movedSince(later.Members[member], p.Set.Members[member])) == 0
}

// roundCovers reports whether the approvals of a pass are all still valid, and one of its approved plans covers a root
// of a set.
func (ex *execution) roundCovers(ctx context.Context, snap *ledger.Snapshot, p *Pass, set *planning.PlanSet, member string) (covers bool, _ error) {
	for _, g := range p.Opened {
		v, approved, err := ex.asker().approvedAt(ctx, snap, g, p.Set)
		if err != nil || !v.Open {
			return false, err
		}
		if g.isRound() && approved.Doc != nil && !covers {
			covers, _ = cover.PlanCoveredBy(approved, set.Side(), member)
		}
	}
	return covers, nil
}
