package jobs

import (
	"context"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

const jobsPerWorker = 4

// slotsOf returns how many jobs of one kind run at once. That is more than the limit on Terraform processes, so that a small
// job can take turns with large ones.
func slotsOf(workers int) int { return jobsPerWorker * max(2, workers) }

// shareMiddleware gives each job a fair share of the Terraform processes. Records and applies go first.
type shareMiddleware struct{ river.MiddlewareDefaults }

// Work implements rivertype.WorkerMiddleware.
func (*shareMiddleware) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	if job.Kind == (RecordArgs{}).Kind() || job.Kind == (ApplyArgs{}).Kind() {
		return do(exec.WithUrgentShare(ctx))
	}
	return do(exec.WithShare(ctx))
}
