package gather

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// StageRecord is the recording of merges. Its failures are shown in the apply's status.
const StageRecord = "record"

// The kinds of job that a merge can wait for, besides those of the stages. JobSettle reconciles, and JobTick tags green
// commits.
const (
	JobSettle = "settle"
	JobTick   = "tick"
)

// TroubleFact stores why a branch's job fails or waits. projectName is set only for an apply, and env only for a
// job of one environment.
func TroubleFact(kind, branch, env, projectName string) hosting.Fact[mergestatus.Trouble] {
	return hosting.NewFact[mergestatus.Trouble]("job", kind, branch, env, projectName)
}

// troubles reads why the jobs that the merge needs are failing or waiting.
func (m *merge) troubles(ctx context.Context) (all mergestatus.Troubles, err error) {
	read := func(kind, env, projectName string) mergestatus.Trouble {
		t, loadErr := TroubleFact(kind, m.change.BaseBranch, env, projectName).Load(ctx, m.Facts, m.client.Repo)
		err = errors.Join(err, loadErr)
		return t
	}
	recordEnv := ""
	if m.Queue.ByEnv() {
		recordEnv = m.at.Env.Name
	}
	all.Record = read(StageRecord, recordEnv, "")
	all.Reconcile = read(JobSettle, "", "")
	all.Tick = read(JobTick, "", "")
	all.Apply = read(project.StageApply, m.at.Env.Name, m.at.Project)
	return all, err
}

// strandedPlan returns the pool without workers that a head's plan waits for in an environment, or "". If the base
// branch has no declaration, the default environment stands for all.
func strandedPlan(jobs []hosting.Stranded, change engine.Change, at place) string {
	for _, job := range jobs {
		plansHead := job.Kind == project.StagePlan && job.Number == change.Number && job.Head == change.Head
		inPlace := job.IsIn(at.Env.Name) || at.Env.DeclaredAt == ""
		if plansHead && inPlace {
			return job.Pool
		}
	}
	return ""
}

// idlePools reads which jobs of the merge's branch have no worker.
func (m *merge) idlePools(ctx context.Context) (idle mergestatus.Idle, _ error) {
	jobs, err := m.Queue.Stranded(ctx, m.client.Repo)
	if err != nil || m.facts.Progress.ByJob {
		return idle, err
	}
	for _, job := range jobs {
		switch own := job.IsIn(m.at.Env.Name); {
		case job.Branch != m.change.BaseBranch:
		case job.Kind == project.StageApply && own && job.Project == m.at.Project:
			idle.Apply = job.Pool
		case job.Kind == StageRecord && own:
			idle.Record = job.Pool
			idle.AnyRecord = job.Pool
		case job.Kind == StageRecord:
			idle.AnyRecord = job.Pool
		}
	}
	if idle.AnyRecord != "" {
		idle.FirstRecord, err = m.awaitsFirstRecord(ctx)
	}
	return idle, err
}

// awaitsFirstRecord reports whether an environment of the branch has no record yet. Until it has,
// it waits for the others' records, and no commit is tagged.
func (m *merge) awaitsFirstRecord(ctx context.Context) (bool, error) {
	b, _, err := m.client.BoundNow(ctx, m.change.BaseBranch)
	if err != nil {
		return false, hosting.UnlessGone(err)
	}
	for _, at := range m.OfServer(b.Places(m.change.BaseBranch, m.DefaultEnv)) {
		if begun, err := recording.Begun(m.snap, b, at.Env); err != nil || !begun {
			return err == nil, err
		}
	}
	return false, nil
}
