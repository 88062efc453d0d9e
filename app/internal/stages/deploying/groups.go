package deploying

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// rolloutWave is the next set of concurrent work.
type rolloutWave struct {
	number int
	due    []string // components, including group members
	groups []*planning.PlanSet
}

// composition returns the current input for grouping, without finished or blocked components.
// Missing outputs are checked later, since an earlier wave may create them.
func (r *rollout) composition() compose.Input {
	in := r.session.ComposeInput(graph.Selection{Changed: r.in.Run.Plan.Changed, Waves: r.in.Run.Plan.Waves})
	in.Canary, in.Refused, in.WaveGates = r.in.Canary, r.refused, r.in.WaveGate != ""
	order := r.in.Run.Plan.Order()
	due := r.in.Run.Due(order)
	for _, name := range order {
		if _, known := in.Refused[name]; !known && !slices.Contains(due, name) {
			in.Refused[name] = compose.Refusal{Kind: report.FallbackAlone, Reason: "it already ran, or a dependency failed"}
		}
	}
	for root, name := range r.session.Input().Project.Claims() {
		if _, known := in.Refused[name]; !known && r.own == nil && r.session.HasOwners(root) {
			in.Refused[name] = compose.Refusal{Kind: report.FallbackConfig, Reason: "its owners approve its own plan"}
		}
	}
	return in
}

// compose assigns waves before anything is planned.
func (r *rollout) compose() error {
	c, err := compose.Of(r.composition())
	r.take(c)
	return err
}

// take stores a composition and each pending component's first fallback reason.
func (r *rollout) take(c compose.Composition) {
	r.composed = c.Waves
	for _, f := range c.Fallbacks {
		known := slices.ContainsFunc(r.result.Fallbacks, func(before report.Fallback) bool { return before.Component == f.Component })
		if !known && len(r.in.Run.Due([]string{f.Component})) > 0 {
			r.result.Fallbacks = append(r.result.Fallbacks, f)
		}
	}
}

// nextPending is the first wave with something to run, 0 for none.
func (r *rollout) nextPending(waves [][]string) (number int, due []string) {
	for i, wave := range waves {
		if r.in.Wave != 0 && r.in.Wave != i+1 {
			continue
		}
		if due := r.in.Run.Due(wave); len(due) > 0 {
			return i + 1, due
		}
	}
	return 0, nil
}

// planNext plans the next wave's groups against current outputs.
func (r *rollout) planNext(ctx context.Context) (rolloutWave, error) {
	var w rolloutWave
	c, groups, err := r.plans.Groups(ctx, r.composition(), func(c compose.Composition) []compose.Group {
		w.number, w.due = r.nextPending(c.Waves)
		return slices.DeleteFunc(slices.Clone(c.Groups), func(g compose.Group) bool { return g.Wave != w.number })
	})
	w.groups = groups
	r.take(c)
	return w, err
}

// runGroup applies a group and records each member's result. A member that was not reached is
// planned again, unless it depends on one that failed.
func (r *rollout) runGroup(ctx context.Context, set *planning.PlanSet) error {
	g, row := set.Groups[0], set.Groups[0].Row()
	defer r.session.RemoveWorktree(g.Name())
	var components []string
	for _, u := range set.Units {
		components = append(components, u.Component)
	}
	j, refs := r.start(set, components...)
	steps, err := j.execute(ctx, refs...)
	r.leave(j, components...)
	for _, s := range steps { // dependencies first
		result, _ := j.result(s)
		r.mu.Lock()
		by := r.in.Run.BlockedBy(s.Component.Name)
		r.mu.Unlock()
		if by != "" && s.state.Status == run.Applied {
			s.state.Status, s.state.Error = run.Failed, "it was applied, but its dependency "+by+" failed; the next run plans it again"
			result, _ = j.result(s)
		}
		if result.Status == fanout.Fail || result.OK && by == "" {
			err = errors.Join(err, r.complete(ctx, result, s))
		}
		row.Outcome = append(row.Outcome, report.Outcome{Member: s.Member(), Status: cmp.Or(g.Ended[s.Member()], report.OutcomeNotStarted)})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Groups = append(r.result.Groups, row)
	return err
}
