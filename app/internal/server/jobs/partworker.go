package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/parallel"
)

const (
	// maxPartBytes keeps a result, in base64, below River's limit for an output.
	maxPartBytes = 20 << 20
	// checkoutLife is how long a checkout waits for another part of its plan.
	checkoutLife = 5 * time.Second
)

// partWorker plans parts.
type partWorker struct {
	river.WorkerDefaults[partArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (w *partWorker) Timeout(*river.Job[partArgs]) time.Duration {
	return planTimeout + w.Config.PlanTimeout
}

// Work stores the part's result with the job. The plan's job has checked that the code may run.
func (w *partWorker) Work(ctx context.Context, job *river.Job[partArgs]) error {
	var output partOutput
	var err error
	if aside, is := ctx.Value(asideKey{}).(gather.Aside); is {
		output.Failure = fmt.Sprintf("workers crashed %d times while they planned %s; comment `chant plan` or push to try again (%s in the server's log)",
			aside.Crashes, strings.Join(job.Args.Components, ", "), aside.Ref)
	} else {
		output.Result, err = parallel.Catch(func() ([]byte, error) { return w.plan(ctx, job.Args) })
	}
	if errors.Is(err, planning.ErrOtherBasis) || repository.ForUser(err) != nil || len(output.Result) > maxPartBytes {
		w.Log.InfoContext(ctx, "a part is left to the job of its plan", "why", err, "bytes", len(output.Result))
		output.Result = nil
	} else if err != nil {
		return retryLater(err)
	}
	w.Log.DebugContext(ctx, "part", "components", job.Args.Components)
	if err := river.RecordOutput(ctx, output); err != nil {
		return err
	}
	return finish(ctx, w.DB, job, func(*sql.Tx) error { return nil })
}

// plan plans one part and returns its encoded result, or nil if the whole plan is cancelled.
func (w *partWorker) plan(ctx context.Context, a partArgs) ([]byte, error) {
	ctx, control, err := w.control(ctx, &rivertype.JobRow{ID: a.Plan, CreatedAt: a.Created})
	if err != nil {
		return nil, err
	}
	defer control.stop()
	if runctl.Cancelled(ctx) != nil {
		return nil, nil
	}
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return nil, err
	}
	control.subject = steplog.OfPlan(client.Repo, a.Number, a.Head)
	c := w.checkouts.take(a.checkoutKey())
	if c == nil {
		if c, err = w.checkOut(ctx, client, a); err != nil {
			return nil, err
		}
	}
	result, err := parallel.Catch(func() ([]byte, error) { return c.planner.Plan(c.inShare(ctx), a.Part) })
	if cancelled := runctl.Cancelled(ctx) != nil; err != nil || cancelled {
		c.close()
		return nil, err
	}
	w.checkouts.put(c)
	return result, nil
}

func (a partArgs) checkoutKey() string {
	return fmt.Sprintf("%d %q %q %s", a.Plan, a.Env, a.Project, a.Basis)
}

func (w *partWorker) checkOut(ctx context.Context, client *repository.Client, a partArgs) (*checkout, error) {
	if err := errors.Join(client.FetchTip(ctx, a.BaseBranch, a.BaseTip), client.FetchHead(ctx, a.Number, a.Head)); err != nil {
		return nil, err
	}
	dir := filepath.Join(w.RunsDir, "plan-"+w.Stage.NewID())
	in := planning.PullInput{Client: client, Head: a.Head, BaseBranch: a.BaseBranch, Number: a.Number, Dir: dir, ServerOnly: true}
	planner, err := planning.OpenParts(ctx, w.Stage, in, a.Part)
	if err != nil {
		_ = os.RemoveAll(dir) // what is left goes at the next start
		return nil, err
	}
	return &checkout{key: a.checkoutKey(), dir: dir, planner: planner, inShare: exec.SameShare(ctx)}, nil
}

// checkout is a pull request that is checked out and scanned. That often takes longer than planning a part, so it is reused.
type checkout struct {
	key, dir string
	planner  *planning.PartPlanner
	// inShare returns a context in which the next part uses the Terraform process slot that the previous one held.
	inShare func(context.Context) context.Context
	expiry  *time.Timer
}

func (c *checkout) close() {
	c.planner.Close()
	_ = os.RemoveAll(c.dir) // what is left goes at the next start
}

// idleCheckouts are those that no part uses. The zero value is ready to use.
type idleCheckouts struct {
	mu  sync.Mutex
	all []*checkout
}

// take removes and returns an idle checkout with a key, or nil if there is none.
func (idle *idleCheckouts) take(key string) *checkout {
	c := idle.remove(func(c *checkout) bool { return c.key == key })
	if c != nil {
		c.expiry.Stop()
	}
	return c
}

func (idle *idleCheckouts) put(c *checkout) {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.all = append(idle.all, c)
	c.expiry = time.AfterFunc(checkoutLife, func() {
		if idle.remove(func(other *checkout) bool { return other == c }) != nil {
			c.close()
		}
	})
}

// closeAll removes the saved plans of a process that stops.
func (idle *idleCheckouts) closeAll() {
	for c := idle.remove(anyCheckout); c != nil; c = idle.remove(anyCheckout) {
		c.close()
	}
}

func anyCheckout(*checkout) bool { return true }

func (idle *idleCheckouts) remove(wanted func(*checkout) bool) *checkout {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	i := slices.IndexFunc(idle.all, wanted)
	if i < 0 {
		return nil
	}
	c := idle.all[i]
	idle.all = slices.Delete(idle.all, i, i+1)
	return c
}
