package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// startReport starts the report of an apply that has no plan yet.
func (a *attempt) startReport() (err error) {
	a.Report, err = report.New(report.Apply, nil, nil)
	a.reportTarget()
	return err
}

// reportPlan starts the report again, with the plan.
func (a *attempt) reportPlan() (err error) {
	a.Report, err = a.Set.Report(report.Apply)
	a.reportTarget()
	a.Report.Rounds = a.Before.Rounds
	if a.Report.Status == report.PlanFailed { // other members may still apply
		a.Report.Status = report.Planned
	}
	return err
}

func (a *attempt) reportTarget() {
	r := &a.Report
	r.Env = a.Policy.Env.Name
	r.Member = a.Member
	r.Head = a.commit
	r.Base = a.base
	r.Op = a.Op
	r.Gate = a.Policy.Env.Gate
	r.Green = &report.Green{Commit: a.commit, Base: a.base}
}

// setMerges sets the merges that the apply includes. A commit may lack a record.
func (a *attempt) setMerges(commits []string, records []record.Merge) {
	a.merges = commits
	a.Merges = records
	a.mergeApprovers = map[string][]string{}
	var rows []report.Merge
	for _, m := range a.span().Merges {
		rows = append(rows, recording.RowOf(m, true, ""))
		if m.Approved != nil {
			a.mergeApprovers[m.Commit] = m.Approval.ApprovedBy
		}
	}
	a.Report.Green.Merges = rows
}

// setInvalid notes that the approval of a merge no longer counts.
func (a *attempt) setInvalid(m record.Merge, why string) {
	delete(a.mergeApprovers, m.Commit)
	a.Report.Green.Merges[a.position(m.Commit)] = recording.RowOf(m, false, why)
}

// setApprovedAtGates names who has approved a merge that lacks its own approval, if anyone has.
func (a *attempt) setApprovedAtGates(commit string, names []string) {
	a.Report.Green.Merges[a.position(commit)].ApprovedBy = names
}

// setCover sets the verdicts of the main pass.
func (a *attempt) setCover(covered cover.Report) {
	a.covered = cover.Report{Members: slices.Clone(covered.Members)}
	a.Report.Green.Cover = coverRows(covered)
}

// reportUncovered gives the verdict at an index a better reason, with a link to the changes that it names.
func (a *Apply) reportUncovered(index int, reason, diff string) {
	row := &a.Report.Green.Cover[index]
	row.Reason = reason
	row.Diff = diff
}

func (a *attempt) setApproval(approval report.Approval) {
	a.approvedBy = approval.ApprovedBy
	a.Report.Approval = approval
}

// setPartial names who counts so far for the members that wait for an approval.
func (a *attempt) setPartial(names []string) { a.Report.Approval.Partial = names }

func (a *attempt) addApprovers(names []string) {
	a.approvedBy = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.approvedBy, names))))
	a.Report.Approval.ApprovedBy = a.approvedBy
}

// warn adds a warning about the plan.
func (a *Apply) warn(text string) { a.Report.Warnings = append(a.Report.Warnings, text) }

// warnOfState is warn for something that happens to a state, and that no plan shows.
func (a *Apply) warnOfState(text string) {
	a.warn(text)
	a.Report.StateChanges = append(a.Report.StateChanges, text)
}

// endAs ends an apply that has not started.
func (a *attempt) endAs(status report.Status, message string) {
	a.outcome = status
	a.Report.Status = status
	a.Report.Message = message
}

func (a *attempt) refuse(why report.Refusal, message string) {
	a.endAs(report.Refused, message)
	a.Report.Refusal = why
}

func (a *attempt) endAsUnplanned() {
	a.endAs(report.PlanFailed, report.PlanFailedMessage(a.Report.Members))
}

// coverRows converts coverage verdicts for the report.
func coverRows(r cover.Report) []report.Cover {
	rows := make([]report.Cover, 0, len(r.Members))
	for _, v := range r.Members {
		row := report.Cover{Member: v.Member, Status: report.CoverStatus(v.Status), Code: v.Code, Reason: v.Reason}
		if v.By != nil {
			row.By = &report.CoverBy{PR: v.By.PR, Digest: v.By.Digest}
			if v.By.AtGate || v.By.Partial {
				row.By.Op = v.By.Op
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// endAsApplied ends an apply with nothing left to do as applied, for what earlier runs have done.
func (a *attempt) endAsApplied() {
	a.endAs(report.Applied, "")
	for i := range a.Report.Members {
		a.Report.Members[i].Status = report.MemberApplied
	}
}
