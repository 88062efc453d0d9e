package planning

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// planSelection plans the selected components with the current outputs. If a plan changes an output that a component
// outside its group reads, that reader is taken out of its own group, and the groups are planned again. Each such
// reader is then planned with the new value if it is known. Otherwise the apply plans it later.
func (p *planner) planSelection(ctx context.Context, selection graph.Selection) (*groupPlans, []*member, error) {
	p.readOutputs(ctx, selection.Order())
	in := p.ComposeInput(selection)
	in.Unknown = p.unknown(ctx, selection.Order())
	valueless := in
	in.Unknown = maps.Clone(in.Unknown)
	planned := map[string]*plannedGroup{} // by their members
	for {
		groups, err := p.planGroups(ctx, in, planned)
		if err != nil {
			return nil, nil, err
		}
		members := p.planAll(ctx, selection.Order(), groups.members)
		p.refuseSharedStates(ctx, members)
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		moves, err := p.changedOutputs(members)
		if err != nil {
			return nil, nil, err
		}
		moved, err := groups.Moved(valueless, moves)
		if err != nil {
			return nil, nil, err
		}
		known := len(in.Unknown)
		maps.Copy(in.Unknown, moved)
		if len(in.Unknown) > known {
			continue
		}
		if err := p.followOutputs(ctx, groups.Composition, valueless, members); err != nil {
			return nil, nil, err
		}
		p.previewHoles(ctx, members)
		p.awaitUpstreams(ctx, members)
		p.refuseSharedStates(ctx, members)
		return groups, members, ctx.Err()
	}
}

// followOutputs replaces the plans that used an output which is about to change. It goes wave by wave, because a
// reader's new plan decides which of its own outputs change.
func (p *planner) followOutputs(ctx context.Context, groups compose.Composition, in compose.Input, members []*member) error {
	in.Overlaid = map[string][]int{}
	byComponent := map[string][]*member{}
	for _, m := range members {
		byComponent[m.Component.Name] = append(byComponent[m.Component.Name], m)
	}
	var c *outputChanges
	for _, wave := range in.Selection.Waves {
		var readers []*member
		for _, name := range wave {
			readers = append(readers, byComponent[name]...)
		}
		if c == nil {
			moves, err := p.changedOutputs(members)
			if err != nil {
				return err
			}
			moved, err := groups.Moved(in, moves)
			if err != nil {
				return err
			}
			c = &outputChanges{members: byComponent, moves: moves, moved: moved}
		}
		overlaid := p.overlayAll(ctx, readers, *c)
		p.makeHoles(ctx, readers, c.moved)
		for _, m := range overlaid {
			in.Overlaid[m.Component.Name] = append(in.Overlaid[m.Component.Name], m.Index)
			c = nil
		}
	}
	return nil
}

// changedOutputs returns, by component, the outputs that its plan changes. It ignores a component that has already applied this
// commit and changes no resource.
func (p *planner) changedOutputs(members []*member) (map[string][]string, error) {
	moves := map[string][]string{}
	for _, m := range members {
		name := m.Component.Name
		if len(m.planned.Planned.Moves) == 0 {
			continue
		}
		if slices.Contains(p.in.Applied, name) {
			doc, err := changeset.Compose([]changeset.Part{m.part}, p.Version)
			if err != nil {
				return nil, err
			}
			if cover.Nothing(doc, m.name, true) {
				continue
			}
		}
		moves[name] = append(moves[name], m.planned.Planned.Moves...)
	}
	return moves, nil
}

// makeHoles discards the plans that used an output which is about to change. The apply plans those members later. If
// one of them failed to plan but its code is valid, the error becomes a warning, because the new value may fix it.
func (p *planner) makeHoles(ctx context.Context, members []*member, moved map[report.UnknownInput]bool) {
	for _, m := range members {
		if !m.canPlanAgain() {
			continue
		}
		unknown := slices.Clone(m.planned.Unknown)
		for _, read := range m.OutputReads() {
			input := report.UnknownInput{From: read.Component, Output: read.Output}
			same := func(r project.Read) bool {
				return r.Component == read.Component && r.Output == read.Output && slices.Equal(r.Path, read.Path)
			}
			byUpstream := moved[input] && !IsOverlaid(m.planned)
			byOwnPhase := !slices.Contains(p.in.Applied, m.Component.Name) && phaseChangesOutput(members, m, read)
			willChange := byUpstream || byOwnPhase
			if willChange && !slices.ContainsFunc(unknown, same) {
				unknown = append(unknown, read)
			}
		}
		mustWait := len(unknown) > len(m.planned.Unknown)
		if mustWait && m.rejected {
			mustWait = p.isValid(ctx, m) // invalid code keeps its error
		}
		if !mustWait {
			m.planned.Planned.Details.WaitReason = m.waitReason
			continue
		}
		p.Progress(m.name + " waits for its inputs")
		p.in.trees.remove(m.name)
		failure := m.planned.Error
		m.planned = &PlannedMember{Component: m.Component.Name, Step: m.Index, Unknown: unknown}
		m.planned.Planned.Details.WaitReason = m.waitReason
		switch {
		case m.overlayErr != "":
			m.planned.Planned.Warnings = []string{"It does not plan with the new outputs of its upstreams, and is planned again after they have applied: " + strings.TrimSpace(m.overlayErr)}
		case failure != "":
			m.planned.Planned.Warnings = []string{"It does not plan with the current inputs, and is planned again after they change: " + strings.TrimSpace(failure)}
		}
		if err := p.hole(m); err != nil {
			p.fail(ctx, m, err)
		}
	}
}

// isValid reports whether a member's code is valid, so that its failure to plan may be due to its input values.
func (p *planner) isValid(ctx context.Context, m *member) bool {
	if m.Step().RootOf() == "" { // if the step is invalid, its preview will fail
		driver, _, _ := p.withFiles(m.Ref, nil)
		_, can := driver.(kinds.Previewer)
		return can
	}
	if p.outputs.cannotEvaluate(ctx, m.name) {
		return true
	}
	if p.driver == nil {
		return false
	}
	p.in.trees.remove(m.name) // the failed plan may have changed its files
	defer p.in.trees.remove(m.name)
	_, target, done, err := p.bind(ctx, m.Ref, nil)
	defer done()
	target.Upstream = p.outputs.ofUnitDependencies(ctx, m.name)
	return err == nil && runctl.Read(ctx, func(ctx context.Context) error { return p.driver.Validate(ctx, target) }) == nil
}

// phaseChangesOutput reports whether an earlier step of m's component changes the output that it reads.
func phaseChangesOutput(members []*member, m *member, read project.Read) bool {
	phase, ok := strings.CutPrefix(read.Component, stepref.PhasePrefix)
	return ok && slices.ContainsFunc(members, func(from *member) bool {
		return slices.Contains(m.StepsOfPhase(phase), from.Ref) && slices.ContainsFunc(from.planned.Planned.Moves, func(move string) bool {
			move = "outputs." + move + "."
			return strings.HasPrefix(move, read.Output+".") || strings.HasPrefix(read.Output+".", move)
		})
	})
}
