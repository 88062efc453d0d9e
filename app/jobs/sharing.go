package jobs

import (
	"context"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

const jobsPerWorker = 4

// placesOf returns how many jobs of one kind run at once. There are more places than workers, so that
// a small job can start beside large ones, and take turns with them.
func placesOf(workers int) int { return jobsPerWorker * max(2, workers) }

// sharing gives each job its own share of the workers.
type sharing struct{ river.MiddlewareDefaults }

// Work implements rivertype.WorkerMiddleware.
func (*sharing) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	if job.Kind == (RecordArgs{}).Kind() || job.Kind == (ApplyArgs{}).Kind() {
		return do(exec.WithUrgentShare(ctx))
	}
	return do(exec.WithShare(ctx))
}
