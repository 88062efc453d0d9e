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

// planCommand plans a command as an action, and runs nothing. The plan is not empty whatever the
// other steps change. So it needs an approval, and its commit is not applied until it has passed.
func (p *planner) planCommand(ctx context.Context, m *member) error {
	if err := p.logins().checkGrant(ctx, credentialsFrom(m.Ref)); err != nil {
		return err
	}
	c, _ := m.Step().Command() // see checkCommands
	if err := p.planComposition(m, c.Run); err != nil {
		return err
	}
	m.part.SideEffects = []changeset.SideEffect{{Address: scoping.CommandLine(m.Step()), Type: project.CommandKind}}
	m.planned.Planned.Part = m.part
	err := p.checkPart(ctx, m, &m.planned.Planned, nil)
	redactFindings(&m.planned.Planned)
	return err
}

// skipPassed empties the plan of each command that has passed with this code, unless a step before it
// has to apply again. A later pass sees too few steps to tell.
func (p *planner) skipPassed(members []*member) error {
	due := map[string]bool{} // by component
	for _, m := range members {
		name := m.Component.Name
		switch {
		case p.in.Only != nil || due[name] || m.planned.Error != "" || !p.in.hasPassed(m):
			due[name] = true
		case m.Step().IsCommand():
			m.planned.Planned = engine.Planned{NoChanges: true}
			if err := p.planComposition(m, ""); err != nil {
				return err
			}
		default:
			doc := changeset.Document{Members: []changeset.Member{m.part.Member}, Entries: m.part.Entries}
			due[name] = len(m.part.SideEffects) > 0 || !cover.Nothing(&doc, m.name, true)
		}
	}
	return nil
}

// hasPassed reports whether an earlier run finished a member, and nothing has reached its component since.
func (in PlanInput) hasPassed(m *member) bool {
	commit, ahead := in.Ahead[m.name]
	return slices.Contains(in.Passed, m.name) || ahead && !in.findings.ReachedSince(commit, m.Component.Name) && !slices.Contains(in.Unfinished, m.name)
}
