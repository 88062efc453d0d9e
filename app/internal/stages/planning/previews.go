package planning

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// previewHoles gives each member that waits for an input a plan with stand-in values, if its kind can make one. Such a
// preview is only for reviewers, so it is skipped when an apply plans some members again.
func (p *planner) previewHoles(ctx context.Context, members []*member) {
	parallel.Each(p.Parallel(), members, func(m *member) {
		if p.in.Only != nil || len(m.planned.Unknown) == 0 || m.planned.Error != "" {
			return
		}
		if m.Step().RootOf() != "" {
			p.planOnMocks(ctx, m)
			return
		}
		switch err := p.preview(ctx, m); {
		case errors.Is(err, kinds.ErrNoPreview):
			m.planned.Planned.Warnings = append(m.planned.Planned.Warnings, err.Error())
		case err != nil:
			p.fail(ctx, m, err)
		}
	})
}

func (p *planner) preview(ctx context.Context, m *member) error {
	u := p.outputs.forStep(ctx, m.Ref)
	values, _, err := u.Resolve(m.Step(), p.in.Env)
	if err != nil {
		return err
	}
	for _, read := range m.planned.Unknown {
		if len(read.Path) == 1 { // a whole field, such as the template or the region, cannot be previewed
			return nil
		}
	}
	driver, target, done, err := p.bind(ctx, m.Ref, values)
	defer done()
	previewer, can := driver.(kinds.Previewer)
	if err != nil || !can {
		return err
	}
	target.PlanOnly = true
	planned, err := p.callDriver(ctx, m, u, target, func(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
		return previewer.Preview(ctx, t, m.planned.Unknown, sink)
	})
	if err != nil {
		return err
	}
	shape, err := cover.NewShape(planned.Part, nil)
	if err != nil {
		return err
	}
	for i := 0; planned.Evidence != nil && i < len(planned.Evidence.Inputs); i++ { // the hashes are of stand-in values, so they must not be compared
		planned.Evidence.Inputs[i].Hash = ""
		planned.Evidence.Inputs[i].Unknown = true
	}
	p.Progress("previewed " + m.name)
	m.part = shape.Part
	m.planned.Previewed = true
	m.planned.Planned = engine.Planned{Engine: planned.Engine, State: planned.State, Code: planned.Code, Details: planned.Details, Evidence: planned.Evidence, Warnings: planned.Warnings}
	m.planned.Reads = slices.DeleteFunc(u.Reads(m.Ref), m.planned.AllowsAny)
	return nil
}

// AllowsAny reports whether a step other than a root was previewed with a stand-in for an input. An approval of that
// preview holds for any value of the input.
func (m *PlannedMember) AllowsAny(r run.InputRead) bool {
	return m.Previewed && slices.ContainsFunc(m.Unknown, func(u project.Read) bool { return u.Component == r.From && u.Output == r.Output })
}

// IsHole reports whether the member waits for an input and has no preview.
func (m *PlannedMember) IsHole() bool { return len(m.Unknown) > 0 && !m.Previewed }

// noteUncomparable handles a plan with an input that cannot be compared with that of another plan. In an apply, it
// makes the plan need its own approval. In a pull request, it warns that an approval will not be enough.
func (p *planner) noteUncomparable(plan *engine.Planned) {
	inputs := plan.Evidence.Uncomparable()
	if len(inputs) == 0 {
		return
	}
	if p.in.KeepTrees {
		plan.Evidence.AtGate = true
		return
	}
	why := "without CHANT_COMPARE_KEY, chant cannot compare a value that may be secret"
	if inputs[0].Unread {
		why = "chant cannot read its value yet"
	}
	warning := "An approval of this plan will not cover its apply: " + strings.ReplaceAll(inputs[0].Describe(), "`", "") + ", and " + why + "."
	if !slices.Contains(plan.Warnings, warning) {
		plan.Warnings = append(slices.Clip(plan.Warnings), warning)
	}
}
