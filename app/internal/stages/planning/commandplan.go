package planning

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

// planCommand describes a command without running it. Its plan is never empty, so it always needs an approval, and the
// commit counts as applied only after the command has succeeded.
func (p *planner) planCommand(ctx context.Context, m *member) error {
	if err := p.logins().checkGrant(ctx, credentialsFrom(m.Ref)); err != nil {
		return err
	}
	c, _ := m.Step().Command() // checkCommands has reported any error
	if err := p.planWithoutDriver(m, c.Run); err != nil {
		return err
	}
	m.part.SideEffects = []changeset.SideEffect{{Address: scoping.CommandLine(m.Step()), Type: project.CommandKind}}
	m.planned.Planned.Part = m.part
	err := p.runPolicies(ctx, m, &m.planned.Planned, nil)
	redactFindings(&m.planned.Planned)
	return err
}

// skipPassed empties the plan of each command that has already succeeded with this code, unless an earlier step of its
// component has to apply again. It does nothing if only some members are planned, because it must see all steps.
func (p *planner) skipPassed(members []*member) error {
	due := map[string]bool{} // by component
	for _, m := range members {
		name := m.Component.Name
		switch {
		case p.in.Only != nil || due[name] || m.planned.Error != "" || !p.in.hasPassed(m):
			due[name] = true
		case m.Step().IsCommand():
			m.planned.Planned = engine.Planned{NoChanges: true}
			if err := p.planWithoutDriver(m, ""); err != nil {
				return err
			}
		default:
			doc := changeset.Document{Members: []changeset.Member{m.part.Member}, Entries: m.part.Entries}
			due[name] = len(m.part.SideEffects) > 0 || !cover.Nothing(&doc, m.name, true)
		}
	}
	return nil
}

// hasPassed reports whether an earlier run finished a member, and no change has affected its component since.
func (in PlanInput) hasPassed(m *member) bool {
	if slices.Contains(in.Passed, m.name) {
		return true
	}
	commit, ahead := in.Ahead[m.name]
	return ahead && !in.findings.ReachedSince(commit, m.Component.Name) && !slices.Contains(in.Unfinished, m.name)
}
