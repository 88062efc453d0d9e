package steplog

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

const (
	maxWaitingBytes = 256 << 20   // the most bytes of saved plans that wait in memory
	maxDelay        = time.Minute // the longest that rendering waits for running jobs
	renderTimeout   = 5 * time.Minute
)

// TextPlans renders Terraform's text plans one at a time, so that no note waits for them.
type TextPlans struct {
	ctx     context.Context //nolint:containedctx // rendering outlives the job that planned
	busy    func() bool
	fault   func(context.Context, error) (ref string)
	turn    *exec.Pool
	waiting atomic.Int64 // bytes
	all     sync.WaitGroup
}

// NewTextPlans returns a renderer that works until ctx is done. It yields while busy, which
// may be nil, reports that plans or applies are running. fault logs an internal error.
func NewTextPlans(ctx context.Context, busy func() bool, fault func(context.Context, error) string) *TextPlans {
	return &TextPlans{ctx: ctx, busy: busy, fault: fault, turn: exec.NewPool(1)}
}

// Wait returns when all text plans are logged. No plan may be running.
func (t *TextPlans) Wait() { t.all.Wait() }

// With returns a context whose plans are rendered into the logs that open returns.
func (t *TextPlans) With(ctx context.Context, open func(name string) runctl.StepLog) context.Context {
	cache := runctl.From(ctx).Cache
	return terraform.WithTextPlans(ctx, func(plan *terraform.TextPlan, planJSON digest.Value) { //nolint:contextcheck // see TextPlans.ctx
		log := open(plan.Name)
		t.all.Go(func() {
			defer log.Close()
			hidden := hiddenAttributes(planJSON)
			planJSON = digest.Value{} // large, and no longer needed
			var err error
			if plan.Reused {
				err = t.copyStored(cache, plan, log)
			} else {
				err = t.render(cache, plan, hidden, log)
			}
			if err != nil {
				log.Line("chant: no text plan: " + t.reason(err))
			}
		})
	})
}

func (t *TextPlans) render(cache engine.Cache, plan *terraform.TextPlan, hidden map[attribute]bool, log runctl.StepLog) error {
	defer t.waiting.Add(-int64(plan.Size()))
	if t.waiting.Add(int64(plan.Size())) > maxWaitingBytes {
		return engine.Tell(errors.New("too many plans are waiting to be rendered"))
	}
	since := time.Now()
	return t.turn.Do(t.ctx, func() error {
		t.yield(since)
		ctx, cancel := context.WithTimeout(t.ctx, renderTimeout)
		defer cancel()
		text, err := plan.Render(ctx)
		if err != nil {
			return err
		}
		lines := redactPlan(text, hidden)
		for _, line := range lines {
			log.Line(plan.WithMemberNames(line))
		}
		t.store(cache, plan, lines)
		return nil
	})
}

// yield waits until no job has run for a second, which leaves time to post the note.
func (t *TextPlans) yield(since time.Time) {
	for lastBusy := since; t.busy != nil && t.ctx.Err() == nil && time.Since(since) < maxDelay; time.Sleep(50 * time.Millisecond) {
		if t.busy() {
			lastBusy = time.Now()
		}
		if time.Since(lastBusy) > time.Second {
			return
		}
	}
}

func (t *TextPlans) reason(err error) string {
	if t.ctx.Err() != nil {
		return "chant was stopped"
	}
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return told.Error()
	}
	return "internal error, ref " + t.fault(t.ctx, err)
}
