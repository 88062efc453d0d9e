package jobs

import (
	"context"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/engine"
)

// rerunArgs is a press of a button on a check run.
type rerunArgs struct {
	RepoKey  string       `json:"repo"`
	Commit   string       `json:"commit"`
	Rerun    engine.Rerun `json:"rerun"`
	Delivery string       `json:"delivery"`
}

// Kind implements river.JobArgs.
func (rerunArgs) Kind() string { return "rerun" }

type rerunWorker struct {
	river.WorkerDefaults[rerunArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*rerunWorker) Timeout(*river.Job[rerunArgs]) time.Duration { return shortJobTimeout }

// Work queues the plan, if the sender may ask for it.
func (w *rerunWorker) Work(ctx context.Context, job *river.Job[rerunArgs]) error {
	a := job.Args
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	return retryLater(commands.Rerun(ctx, w.Reconciler.Commands(), client, a.Commit, a.Rerun, a.Delivery))
}
