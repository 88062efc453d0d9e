package planning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/report"
)

// Details returns, by member, what reviewers see in addition to the change set, such as warnings and policy findings.
func (p *PlanSet) Details() map[string]report.Details {
	var out map[string]report.Details
	for name, m := range p.Members {
		if d := m.details(); !d.Empty() {
			if out == nil {
				out = map[string]report.Details{}
			}
			out[name] = d
		}
	}
	return out
}

func (m *PlannedMember) details() report.Details {
	return report.NewDetails(m.Planned.Details, m.Planned.Warnings)
}

// Problems returns the warnings of the set and of its plans.
func (p *PlanSet) Problems() []string {
	return slices.Concat(p.Warnings, report.Problems(p.Details()))
}

// PrintWarnings prints the warnings, for commands that write no report. progress may be nil.
func (p *PlanSet) PrintWarnings(progress func(string)) {
	if progress == nil {
		return
	}
	for _, w := range p.Problems() {
		progress("warning: " + w)
	}
}

// RunsCode returns the code that planning and applying the members executes.
func (p *PlanSet) RunsCode() map[string]report.RunsCode {
	out := map[string]report.RunsCode{}
	for name, m := range p.Members {
		if code := guards.CodeRow(m.Planned.Code); code != nil {
			out[name] = *code
		}
	}
	return out
}
