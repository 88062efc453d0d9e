package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"
)

// target is one server that gets a burst of webhooks.
type target struct {
	world *world
	crowd *crowd

	mu   sync.Mutex
	took []float64 // seconds to each acknowledgement
	err  error     // the error of the first unacknowledged delivery
}

// storm sends rate pushes a second to each target, without waiting for responses. All targets must have the same number
// of pull requests.
func storm(ctx context.Context, rate int, targets ...*target) error {
	ticker := time.NewTicker(time.Second / time.Duration(rate))
	defer ticker.Stop()
	var answered sync.WaitGroup
	for i := range targets[0].crowd.pushes {
		for j := range targets {
			t := targets[(i+j)%len(targets)] // rotate, so that no target is always first
			for _, l := range t.crowd.pushes[i].letters() {
				answered.Go(func() { t.deliver(ctx, l) })
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	answered.Wait()
	for _, t := range targets {
		if t.err != nil {
			return fmt.Errorf("%s lost a webhook: %w", t.world.program, t.err)
		}
	}
	return nil
}

func (t *target) deliver(ctx context.Context, l letter) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	took, err := t.world.post.hand(ctx, l)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.took = append(t.took, took.Seconds())
	t.err = cmp.Or(t.err, err)
}

// milliseconds returns a quantile of the times to acknowledge.
func (t *target) milliseconds(q float64) float64 { return quantile(t.took, q) * 1000 }

// lost counts the storm's deliveries that the server has not stored. It goes by
// their IDs, because the server's own notes and statuses cause deliveries too.
func (t *target) lost(ctx context.Context) (int, error) {
	var list string
	if err := t.world.ask(ctx, "SELECT coalesce(string_agg(guid, ' '), '') FROM deliveries", &list); err != nil {
		return 0, err
	}
	stored := map[string]bool{}
	for guid := range strings.FieldsSeq(list) {
		stored[guid] = true
	}
	lost := 0
	for _, p := range t.crowd.pushes {
		for _, l := range p.letters() {
			if !stored[l.guid()] {
				lost++
			}
		}
	}
	return lost, nil
}

// served waits for the storm's plans. It fails if any work was dropped, which would make a server look fast.
func (t *target) served(ctx context.Context) error {
	if err := t.world.quiet(ctx); err != nil {
		return err
	}
	lost, err := t.lost(ctx)
	if err != nil {
		return err
	}
	if unplanned := t.crowd.unplanned(t.world); lost > 0 || unplanned > 0 {
		return fmt.Errorf("%s lost %d webhooks and did not plan %d pushes", t.world.program, lost, unplanned)
	}
	return nil
}
