package applying

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/engine/report"
)

// writeReport copies the state of an apply into its report. Nothing is read back, except that the rows of
// roots and the warnings collect their texts as the apply proceeds.
func writeReport(a *Apply) {
	r := &a.Report
	r.Env = a.Policy.Env.Name
	r.Project = a.Project
	r.Head = a.Commit
	r.Base = a.Base
	r.Op = a.Op
	r.Gate = a.Policy.Env.Gate
	r.Status = a.Status
	r.Refusal = a.Refusal
	r.Message = a.Message
	r.Approval = a.Approval
	r.Resumed = a.Resumed
	r.Rounds = a.Rounds
	r.Waves = a.Waves
	r.Green = new(*cmp.Or(r.Green, &report.Green{})) // copies of the report share the old one
	r.Green.Commit = a.Commit
	r.Green.Base = a.Base
	r.Green.Merges = a.Included
	r.Green.Cover = a.Cover
	r.Green.Hotfixes = hotfixRows(a.Gates)
}

// save stores an apply with an up-to-date report.
func save(ctx context.Context, journal Journal, a *Apply) error {
	writeReport(a)
	return journal.Save(ctx, a)
}

// startReport starts the report of an apply that has no plan yet.
func startReport(a *Apply) (err error) {
	a.Report, err = report.New(report.Apply, nil, nil)
	a.Report.Green = &report.Green{}
	return err
}

// reportPlan starts the report again, with the plan.
func reportPlan(a *Apply) (err error) {
	a.Report, err = a.Set.Report(report.Apply)
	a.Report.Green = &report.Green{}
	return err
}

// warn adds a warning about the plan.
func (a *Apply) warn(text string) { a.Report.Warnings = append(a.Report.Warnings, text) }

// warnOfState warns of something that happens to a Terraform state, and that no plan shows.
func (a *Apply) warnOfState(text string) {
	a.warn(text)
	a.Report.StateChanges = append(a.Report.StateChanges, text)
}

func endAsUnplanned(a *Apply) {
	a.endAs(report.PlanFailed, report.PlanFailedMessage(a.Report.Members))
}

// endAsApplied marks an apply and all its roots as applied, when earlier runs have already done the work.
func endAsApplied(a *Apply) {
	a.endAs(report.Applied, "")
	for i := range a.Report.Members {
		a.Report.Members[i].Status = report.MemberApplied
	}
}

// planFailure returns the plan failure that blocks the release.
func planFailure(a *Apply) string {
	for _, m := range a.Report.Members {
		if m.Status == report.MemberPlanFailed {
			return "planning " + m.Member + " failed, so nothing is released: " + m.Error
		}
	}
	return "planning failed, so nothing is released: " + a.Message
}
