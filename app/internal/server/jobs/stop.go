package jobs

import (
	"context"
	"errors"
	"sync"
	"time"
)

// errStopping ends the context of an apply job. Its running steps continue.
var errStopping = errors.New("the server is stopping")

// handoverWait is how long a stopping server leaves an apply job to other replicas before it may take it again.
const handoverWait = 2 * time.Second

// applyJobs are the apply jobs that run in this process. The zero value is ready to use.
type applyJobs struct {
	mu       sync.Mutex
	stopping bool
	cancels  map[int64]context.CancelCauseFunc
	running  sync.WaitGroup
}

// enter returns a context that ends when the server stops. If ok, the job must call leave.
func (a *applyJobs) enter(ctx context.Context, jobID int64) (_ context.Context, leave func(), ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.stopping {
		return ctx, nil, false
	}
	if a.cancels == nil {
		a.cancels = map[int64]context.CancelCauseFunc{}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	a.cancels[jobID] = cancel
	a.running.Add(1)
	return ctx, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		cancel(nil)
		delete(a.cancels, jobID)
		a.running.Done()
	}, true
}

// stop refuses further jobs, ends the contexts of the running ones, and returns their number.
func (a *applyJobs) stop() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.stopping = true
	for _, cancel := range a.cancels {
		cancel(errStopping)
	}
	return len(a.cancels)
}

// FinishSteps lets no further apply or step start, and returns once the running steps have ended and
// their results are stored. All other jobs continue until Stop.
func (r *Runner) FinishSteps(ctx context.Context) {
	if n := r.applies.stop(); n > 0 {
		r.log.InfoContext(ctx, "stopping once the running steps have ended; a second signal stops at once", "applies", n)
	}
	r.applies.running.Wait()
}
