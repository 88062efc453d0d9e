package hosting

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// KnownChanges returns what a plan is known to change, or nil.
func KnownChanges(p Plan) *changeset.Document {
	switch p.Report.Status {
	case report.Nothing:
		return &changeset.Document{}
	case report.PlanFailed:
		return nil
	default:
		return p.Report.ChangeSet
	}
}

// PlanAt finds the plan of an environment and project.
func PlanAt(plans []Plan, at place) (Plan, bool) {
	i := slices.IndexFunc(plans, func(p Plan) bool { return p.Env == at.Env.Name && p.Project == at.Project })
	if i < 0 {
		return Plan{}, false
	}
	return plans[i], true
}

// Plan is a stored plan of a pull request.
type Plan struct {
	recording.StoredPlan

	ID        int64
	Env       string
	Project   string
	Head      string
	BaseTip   string
	Report    report.Report
	PlannedAt time.Time
	// TrustChanged reports that the head changes settings, such as the approvers, that take effect only after the merge.
	TrustChanged bool
	// NothingDue reports that every root was planned and has no changes.
	NothingDue bool
	// Upstream are the roots outside the plan that it depends on.
	Upstream []string
	// Reads are the outputs that its members read. Plans of earlier releases have none.
	Reads []rootstate.OutputRead
}

// Basis returns what the plan took from the infrastructure, and when.
func (p Plan) Basis() rootstate.PlanBasis {
	started := cmp.Or(planning.OriginOf(p.Shown).Started, p.PlannedAt)
	return rootstate.PlanBasis{Env: p.Env, Members: slices.Sorted(maps.Keys(p.Shown.Sources)), Reads: p.Reads, Started: started}
}

// QuestionOf returns the input for deciding whether a plan is approved.
func QuestionOf(p Plan, client *repository.Client, change engine.Change, policy guards.Policy, who *repository.Approvers) recording.PullQuestion {
	return recording.PullQuestion{Client: client, Policy: policy, Project: p.Project, Number: change.Number, Plan: p.StoredPlan, Who: who}
}

// Store reads a server's database. A host without one has NoStore.
type Store interface {
	PlanStore
	RunStore
	// Generation counts how often the reconciliation of a subject was requested.
	Generation(ctx context.Context, repo engine.Repo, s Subject) (int64, error)
}

// PlanStore reads the plans of pull requests.
type PlanStore interface {
	// Planned lists the newest plan of each environment and project for a head.
	Planned(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) ([]Plan, error)
	// PlannedBefore lists the plan that each environment and project had at a time, whatever its head.
	PlannedBefore(ctx context.Context, repo engine.Repo, number int, baseBranch string, t time.Time) ([]Plan, error)
	// Earlier lists the plans that the current one replaced, newest first.
	Earlier(ctx context.Context, repo engine.Repo, number int, env, projectName string, current digest.Digest) ([]Plan, error)
	// PlanRequested reports whether a user has asked for a plan of a head.
	PlanRequested(ctx context.Context, repo engine.Repo, number int, head string) (bool, error)
}

// RunStore reads the applies of an environment and project.
type RunStore interface {
	NewestRun(ctx context.Context, repo engine.Repo, env, projectName string) (Run, bool, error)
	// RunCarrying returns the newest apply that includes a merge commit.
	RunCarrying(ctx context.Context, repo engine.Repo, env, projectName, merge string) (Run, bool, error)
	// Running lists the applies that have not ended, oldest first.
	Running(ctx context.Context, repo engine.Repo, env, projectName string) ([]Run, error)
	// RunsAt lists the applies of a commit, oldest first.
	RunsAt(ctx context.Context, repo engine.Repo, env, projectName, commit string) ([]Run, error)
}

// AuditRow is one decision.
type AuditRow struct {
	Actor, Delivery, Action string
	Digest                  digest.Digest
	Rule, Result, Detail    string
}

// Audit stores decisions.
type Audit interface {
	Audit(ctx context.Context, repo engine.Repo, row AuditRow) error
}

// ClosedFact stores the ID of a pull request's last plan before it was closed.
func ClosedFact(number int) Fact[int64] {
	return PullFact[int64]("closed", number)
}

// IsEmptyPlan reports whether a plan was stored only because the server has no environment for its pull request.
func IsEmptyPlan(p Plan) bool { return p.Report.Status == report.Nothing && p.Document == nil }
