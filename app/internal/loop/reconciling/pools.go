package reconciling

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Pools is a Queue whose plans, records and applies may run on other machines.
type Pools interface {
	// ByEnv reports whether each environment needs jobs of its own.
	ByEnv() bool
	QueuePlanIn(ctx context.Context, repo engine.Repo, env string, request PlanRequest) error
	QueueRecordIn(ctx context.Context, repo engine.Repo, env, branch, tip string) error
	// IdlePools returns, by environment, the pools that have no worker.
	IdlePools(ctx context.Context, repo engine.Repo, envs []string) (map[string]string, error)
	// Stranded lists a repository's jobs whose pool has no worker.
	Stranded(ctx context.Context, repo engine.Repo) ([]Stranded, error)
}

// Stranded is a job whose pool has no worker. Without an Env, it is for all environments.
type Stranded struct {
	Pool, Kind          string
	Branch, Env, Member string
	Number              int
	Head                string
}

func (s Stranded) isIn(env string) bool { return s.Env == "" || s.Env == env }

// In returns the reconciler for a job of one environment, which plans and reports on no other. "" stands for all.
func (r *Reconciler) In(env string) *Reconciler {
	job := *r
	job.env = env
	return &job
}

// byEnv returns nil if one job serves all environments.
func (r *Reconciler) byEnv() Pools {
	if pools, can := r.Queue.(Pools); can && pools.ByEnv() {
		return pools
	}
	return nil
}

func (r *Reconciler) stranded(ctx context.Context, repo engine.Repo) ([]Stranded, error) {
	if pools, can := r.Queue.(Pools); can {
		return pools.Stranded(ctx, repo)
	}
	return nil, nil
}

// queuePlans queues the first plan of a head, in the places that lack it.
func (r *Reconciler) queuePlans(ctx context.Context, repo engine.Repo, change engine.Change, unplanned []place) (err error) {
	pools := r.byEnv()
	if pools == nil {
		return r.Queue.QueuePlan(ctx, repo, change.Number, change.Head, change.BaseBranch)
	}
	for _, env := range envsOf(unplanned) {
		err = errors.Join(err, pools.QueuePlanIn(ctx, repo, env, PlanRequest{Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch}))
	}
	return err
}

// envsOf needs the places of each environment to be next to each other.
func envsOf(places []place) (envs []string) {
	for _, at := range places {
		envs = append(envs, at.Env.Name)
	}
	return slices.Compact(envs)
}

// queueRecords queues the recording of a branch, which some environments need.
func (r *Reconciler) queueRecords(ctx context.Context, repo engine.Repo, branch, tip string, envs ...string) (err error) {
	pools := r.byEnv()
	if pools == nil {
		return r.Queue.QueueRecord(ctx, repo, branch, tip)
	}
	for _, env := range envs {
		err = errors.Join(err, pools.QueueRecordIn(ctx, repo, env, branch, tip))
	}
	return err
}

// strandedPlan returns the pool that a head's plan waits for in a place, or "". The place of a base
// without a declaration stands for all environments.
func strandedPlan(jobs []Stranded, change engine.Change, at place) string {
	for _, job := range jobs {
		if job.Kind == project.StagePlan && job.Number == change.Number && job.Head == change.Head && (job.isIn(at.Env.Name) || at.Env.DeclaredAt == "") {
			return job.Pool
		}
	}
	return ""
}

// idlePools reads which jobs of the merge's branch have no worker.
func (m *merge) idlePools(ctx context.Context) (idle standing.Idle, _ error) {
	jobs, err := m.stranded(ctx, m.client.Repo)
	if err != nil || m.facts.Progress.ByJob {
		return idle, err
	}
	for _, job := range jobs {
		switch own := job.isIn(m.at.Env.Name); {
		case job.Branch != m.change.BaseBranch:
		case job.Kind == project.StageApply && own && job.Member == m.at.Member:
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
		return false, unlessGone(err)
	}
	for _, at := range m.stored(b.Places(m.change.BaseBranch, m.DefaultEnv)) {
		if begun, err := recording.Begun(m.snap, b, at.Env); err != nil || !begun {
			return err == nil, err
		}
	}
	return false, nil
}

// queueDueRecords queues the recording of the environments that have commits without a record.
func (r *Reconciler) queueDueRecords(ctx context.Context, client *repository.Client, b repository.Bound, branch, tip string, due []project.Env) error {
	var first []string
	var err error
	if r.byEnv() != nil {
		first, err = recording.FirstToRecord(ctx, recording.RecordInput{Site: client, Branch: branch, Tip: tip}, b, due)
	}
	if err != nil {
		return err
	}
	return r.queueRecords(ctx, client.Repo, branch, tip, first...)
}

// withIdlePools adds to the reply of a command that needs an apply job which pools have no worker.
func (q *request) withIdlePools(ctx context.Context, a answer) (answer, error) {
	pools, can := q.Queue.(Pools)
	needsJob := false
	switch q.cmd.Verb {
	case command.Apply, command.Correct, command.Replace:
		needsJob = true
	case command.Approve, command.Waive, command.Cancel:
		needsJob = !q.aboutPull() || project.RepairOf(q.cmd.Op) > 0
	case command.Unlock:
		needsJob = q.cmd.LockID != ""
	default:
	}
	if !can || !needsJob || a.refused != nil {
		return a, nil
	}
	envs := envsOf(q.stored(q.places))
	if only := cmp.Or(a.env, q.cmd.Env); only != "" {
		envs = slices.DeleteFunc(envs, func(env string) bool { return env != only })
	}
	idle, err := pools.IdlePools(ctx, q.client.Repo, envs)
	for _, env := range envs {
		if pool := idle[env]; pool != "" {
			a.reply = strings.TrimPrefix(a.reply+"\n", "\n") + "Nothing happens in " + note.Inline(env) + " yet. " + waiting.ForWorker(pool).Details
		}
	}
	return a, err
}
