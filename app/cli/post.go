package cli

import (
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// poster returns the reconciler that writes a stage's note and status. Under ci serve, comments
// can start plans and applies, and the note says so.
func (h *Host) poster(where target, served, notIsolated bool) *reconciling.Reconciler {
	job := h.out().reconcilerJob(where, "", false)
	job.Polled = served
	r := h.reconciler(job)
	r.NotIsolated = notIsolated
	return r
}

// place returns the StatusPlace that names the commit statuses of an environment in the target's project.
func (t target) place(env project.Env) repository.StatusPlace {
	shared := t.declaration != nil && project.SharedBranch(t.declaration.EnvsOf(t.branch, t.env))
	return repository.StatusPlace{Env: env, Project: t.projectName, WithEnv: shared}
}

// storedPlan is a job's plan as a server would store it.
func (h *Host) storedPlan(p plannedPull) hosting.Plan {
	plan := hosting.Plan{
		Env: p.plan.Policy.Env.Name, Project: p.plan.Project, Head: p.plan.Report.Head, BaseTip: p.baseTip,
		Report: p.plan.Report, PlannedAt: h.Now(), TrustChanged: p.trust.Changed,
	}
	if set := p.plan.Set; set != nil {
		plan.Document = set.Document
		plan.Shown, plan.NothingDue, plan.Upstream = set.Shown(), len(set.Members) > 0 && set.NothingDue(), set.Upstream
	}
	return plan
}
