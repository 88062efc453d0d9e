package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Estate returns the members that a session would plan, and how they are related.
func Estate(ctx context.Context, s *Session) (rootstate.Estate, error) {
	selection, _, err := s.in.selector().Select(ctx)
	at := rootstate.Estate{Roots: s.Scope.Identities(), Upstream: map[string][]string{}, Orders: map[string]int{}}
	orders := graph.Orders(s.in.Project.Components)
	for _, name := range selection.Order() {
		for _, ref := range stepref.Members(s.components[name]) {
			at.Selected = append(at.Selected, ref.Member())
			at.Upstream[ref.Member()] = s.Scope.UpstreamOfStep(name, ref.Index)
			at.Orders[ref.Member()] = orders[name]
		}
	}
	return at, err
}

// LeaveOut skips the members in busy, which wait for another apply. Each gets a placeholder that no approval covers,
// instead of a plan. Set in.Open and in.Applied before calling it.
func LeaveOut(in *PlanInput, busy map[string]record.Stop) {
	open := guards.Locked{}
	maps.Copy(open, in.Open)
	for name, stop := range busy {
		open[name] = repository.Refusef("%s %s", name, stop)
	}
	for _, c := range in.Project.Components {
		if slices.ContainsFunc(stepref.Members(c), func(ref stepref.Ref) bool { return busy[ref.Member()].Busy() }) {
			in.Applied = lists.Union(in.Applied, []string{c.Name})
		}
	}
	in.busy = busy
	in.Open = open
}

func (p *planner) leaveOut(m *member, stop record.Stop) error {
	err := p.planWithoutDriver(m, "")
	m.part.Member.Holes = []changeset.Hole{{Address: cmp.Or(stop.By, m.name), Type: changeset.InputHole, Reason: "not planned while it " + stop.String()}}
	return err
}
