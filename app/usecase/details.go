package usecase

import (
	"slices"

	"github.com/chant-bot/chant/engine/report"
)

// Details returns, by member, what a reviewer sees besides the document.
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

func (p *PlanSet) problems() []string {
	return slices.Concat(p.Warnings, report.Problems(p.Details()))
}

// AllWarnings returns the warnings of the apply and of the plans of all its passes, each once.
func (a *Apply) AllWarnings() []string {
	all := withNew(slices.Clone(a.Warnings), a.Report.Warnings)
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
		if p.Set != nil {
			all = withNew(all, p.Set.problems())
		}
	}
	return all
}

// printWarnings is for commands that write no report.
func (p *PlanSet) printWarnings(progress func(string)) {
	if progress == nil {
		return
	}
	for _, w := range p.problems() {
		progress("warning: " + w)
	}
}
