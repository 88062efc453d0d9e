package hosting

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/engine"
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

// IsIn reports whether the job is for an environment.
func (s Stranded) IsIn(env string) bool { return s.Env == "" || s.Env == env }

// ByEnv returns nil if one job serves all environments.
func (h *Host) ByEnv() Pools {
	if pools, can := h.Queue.(Pools); can && pools.ByEnv() {
		return pools
	}
	return nil
}

// StrandedJobs lists a repository's jobs whose pool has no worker.
func (h *Host) StrandedJobs(ctx context.Context, repo engine.Repo) ([]Stranded, error) {
	if pools, can := h.Queue.(Pools); can {
		return pools.Stranded(ctx, repo)
	}
	return nil, nil
}

// QueuePlans queues the first plan of a head, in the places that lack it.
func (h *Host) QueuePlans(ctx context.Context, repo engine.Repo, change engine.Change, unplanned []place) (err error) {
	pools := h.ByEnv()
	if pools == nil {
		return h.Queue.QueuePlan(ctx, repo, change.Number, change.Head, change.BaseBranch)
	}
	for _, env := range EnvsOf(unplanned) {
		err = errors.Join(err, pools.QueuePlanIn(ctx, repo, env, PlanRequest{Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch}))
	}
	return err
}

// EnvsOf needs the places of each environment to be next to each other.
func EnvsOf(places []place) (envs []string) {
	for _, at := range places {
		envs = append(envs, at.Env.Name)
	}
	return slices.Compact(envs)
}

// QueueRecords queues the recording of a branch, which some environments need.
func (h *Host) QueueRecords(ctx context.Context, repo engine.Repo, branch, tip string, envs ...string) (err error) {
	pools := h.ByEnv()
	if pools == nil {
		return h.Queue.QueueRecord(ctx, repo, branch, tip)
	}
	for _, env := range envs {
		err = errors.Join(err, pools.QueueRecordIn(ctx, repo, env, branch, tip))
	}
	return err
}
