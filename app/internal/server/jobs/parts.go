package jobs

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

const (
	queuePart = "part"
	// partPoll is how often a plan looks for finished parts.
	partPoll = 100 * time.Millisecond
	// partAttempts exceeds crashLimit, so that crashGuard postpones a crashing job before River gives up on it.
	partAttempts = crashLimit + 3
)

// partArgs plans some of the roots of a pull request, so that several workers can share a large plan.
type partArgs struct {
	planning.Part

	RepoKey    string `json:"repo"`
	Number     int    `json:"number"`
	Head       string `json:"head"`
	BaseBranch string `json:"baseBranch"`
	// Plan and Created identify the plan's job, whose cancel request stops all of its parts.
	Plan    int64     `json:"plan"`
	Created time.Time `json:"created"`
}

// Kind implements river.JobArgs.
func (partArgs) Kind() string { return queuePart }

// partOutput is stored with a part's job. If it has neither a result nor a failure, the plan's own job plans those roots.
type partOutput struct {
	Result  []byte `json:"result,omitempty"`
	Failure string `json:"failure,omitempty"`
}

// partJobs implements planning.Workers for one plan job.
type partJobs struct {
	*Jobs

	plan *river.Job[PlanArgs]
	used bool
}

// workers returns p, or nil on SQLite, where there is no other process to share a plan with.
func (p *partJobs) workers() planning.Workers {
	if p.DB.Postgres == nil {
		return nil
	}
	return p
}

// worthSharing reports whether other workers would make a plan faster. A process that is only a worker always shares,
// because an autoscaler may add workers when the queue grows.
func (p *partJobs) worthSharing(ctx context.Context, parts int) (bool, error) {
	if parts <= max(1, p.Config.Parts) {
		return false, nil
	}
	if !p.Pools.Serves() || p.plan.Attempt > 1 { // an earlier attempt may have left results
		return true, nil
	}
	workers, err := queue.Workers(ctx, p.DB)
	return workers[p.Pools.Works()] > 1, err
}

// Plan implements planning.Workers.
func (p *partJobs) Plan(ctx context.Context, parts []planning.Part) ([][]byte, error) {
	if share, err := p.worthSharing(ctx, len(parts)); err != nil || !share {
		return nil, err
	}
	p.used = true
	open, err := p.insertParts(ctx, parts)
	if err != nil {
		return nil, err
	}
	results := make([][]byte, len(parts))
	tick := time.NewTicker(partPoll)
	defer tick.Stop()
	for len(open) > 0 {
		if err := runctl.Cancelled(ctx); err != nil {
			return nil, &repository.Refusal{Message: err.Error()}
		}
		if err := p.collect(ctx, open, results); err != nil {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-tick.C:
		}
	}
	return results, nil
}

// insertParts returns the index of each part by the ID of its job. A part that an earlier attempt has queued is not
// queued again, even if it has ended, so the loss of the plan's own worker does not lose a finished part.
func (p *partJobs) insertParts(ctx context.Context, parts []planning.Part) (map[int64]int, error) {
	a := p.plan.Args
	name, err := p.Queue.queueIn(ctx, queuePart, a.RepoKey, parts[0].Env)
	if err != nil {
		return nil, err
	}
	jobs := make([]river.InsertManyParams, len(parts))
	for i, part := range parts {
		opts := uniqueIn(name)
		opts.UniqueOpts.ByState = append(slices.Clone(unfinishedStates), rivertype.JobStateCompleted)
		opts.MaxAttempts = partAttempts
		opts.Priority = pools.Priority(i)
		if a.Replaces != 0 { // nobody waits for a plan that replaces an outdated one
			opts.Priority = pools.Last
		}
		args := partArgs{Part: part, RepoKey: a.RepoKey, Number: a.Number, Head: a.Head, BaseBranch: a.BaseBranch, Plan: p.plan.ID, Created: p.plan.CreatedAt.UTC()}
		jobs[i] = river.InsertManyParams{Args: args, InsertOpts: &opts}
	}
	index := map[int64]int{}
	err = p.DB.InTx(ctx, func(tx *sql.Tx) error {
		inserted, err := p.client.InsertManyTx(ctx, tx, jobs)
		byFirst := map[string]int64{}
		for _, row := range inserted {
			var args partArgs
			err = errors.Join(err, json.Unmarshal(row.Job.EncodedArgs, &args))
			if err == nil {
				byFirst[args.Components[0]] = row.Job.ID
			}
		}
		for i, part := range parts {
			index[byFirst[part.Components[0]]] = i
		}
		return err
	})
	return index, err
}

// collect moves the parts that have ended from open to results.
func (p *partJobs) collect(ctx context.Context, open map[int64]int, results [][]byte) error {
	ended, err := queue.Ended(ctx, p.DB, slices.Collect(maps.Keys(open)))
	for id, text := range ended {
		var output partOutput
		if len(text) > 0 {
			err = errors.Join(err, json.Unmarshal(text, &output))
		}
		if output.Failure != "" {
			return &repository.Refusal{Message: output.Failure}
		}
		results[open[id]] = output.Result
		delete(open, id)
	}
	return err
}

// end stops the parts of a plan job that is complete, and deletes their results.
func (p *partJobs) end(ctx context.Context) {
	mayHaveParts := p.used || p.plan.Attempt != 1
	if p.DB.Postgres == nil || !mayHaveParts {
		return
	}
	err := p.DB.InTx(ctx, func(tx *sql.Tx) error {
		request := store.CancelRequest{By: "the end of its plan", Superseded: true}
		return errors.Join(store.NewCancels(p.DB).Add(ctx, tx, p.plan.ID, p.plan.CreatedAt, request), queue.DeleteParts(ctx, tx, queuePart, p.plan.ID))
	})
	if err != nil {
		p.Log.WarnContext(ctx, "the parts of a plan are left to expire", "error", err)
	}
}
