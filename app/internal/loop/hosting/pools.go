package hosting

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/engine"
)

// Pools routes plans, records and applies to the pool of workers that serves their environment.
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

// Stranded is a queued job whose pool has no worker. Without an Env, it is for all environments.
type Stranded struct {
	Pool, Kind           string
	Branch, Env, Project string
	Number               int
	Head                 string
}

// IsIn reports whether the job is for an environment.
func (s Stranded) IsIn(env string) bool { return s.Env == "" || s.Env == env }

// QueuePlans queues the first plan of a head, in the environments that lack it.
func (h *Host) QueuePlans(ctx context.Context, repo engine.Repo, change engine.Change, unplanned []place) (err error) {
	if !h.Queue.ByEnv() {
		return h.Queue.QueuePlan(ctx, repo, change.Number, change.Head, change.BaseBranch)
	}
	for _, env := range EnvsOf(unplanned) {
		err = errors.Join(err, h.Queue.QueuePlanIn(ctx, repo, env, PlanRequest{Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch}))
	}
	return err
}

// EnvsOf returns the names of the environments in places, which must be grouped by environment.
func EnvsOf(places []place) (envs []string) {
	for _, at := range places {
		envs = append(envs, at.Env.Name)
	}
	return slices.Compact(envs)
}

// QueueRecords queues the recording of a branch, which some environments need.
func (h *Host) QueueRecords(ctx context.Context, repo engine.Repo, branch, tip string, envs ...string) (err error) {
	if !h.Queue.ByEnv() {
		return h.Queue.QueueRecord(ctx, repo, branch, tip)
	}
	for _, env := range envs {
		err = errors.Join(err, h.Queue.QueueRecordIn(ctx, repo, env, branch, tip))
	}
	return err
}
