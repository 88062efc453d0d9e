package deploying

import (
	"slices"

	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/run"
)

// emit sends an event to Follow, one at a time.
func (d *Deployment) emit(e run.Event) {
	if d.in.Follow == nil {
		return
	}
	d.eventMu.Lock()
	defer d.eventMu.Unlock()
	d.in.Follow(e)
}

// eventOf converts a result to an event status.
func eventOf(s fanout.Status) run.EventStatus {
	switch s {
	case fanout.OK:
		return run.OK
	case fanout.Gated:
		return run.Gated
	}
	return run.EventFailed
}

// waveOf is the number of a component's wave, from 1.
func (r *rollout) waveOf(component string) int {
	for i, wave := range r.composed {
		if slices.Contains(wave, component) {
			return i + 1
		}
	}
	return 0
}

// emitWaveDone emits the combined status of a wave.
func (r *rollout) emitWaveDone(w rolloutWave) {
	ends := []fanout.Status{}
	for _, result := range r.result.Results {
		if slices.Contains(w.due, result.Component) {
			ends = append(ends, result.Status)
		}
	}
	if len(ends) < len(w.due) { // some components never started, so a gate is closed
		ends = append(ends, fanout.Gated)
	}
	r.emit(run.Event{Type: "wave-done", Wave: w.number, Status: eventOf(worst(ends))})
}

// emitRunDone emits the skipped components and the run's status.
func (r *rollout) emitRunDone(failure error) {
	for _, b := range r.in.Run.Blocked() {
		r.emit(run.Event{Type: "component-done", Wave: r.waveOf(b.Component), Component: b.Component, Status: run.EventFailed, BlockedBy: b.BlockedBy})
	}
	end := eventOf(r.result.Status)
	if failure != nil {
		end = run.EventFailed
	}
	r.emit(run.Event{Type: "run-done", Status: end})
}

func worst(ends []fanout.Status) fanout.Status {
	for _, bad := range []fanout.Status{fanout.Fail, fanout.Gated} {
		if slices.Contains(ends, bad) {
			return bad
		}
	}
	return fanout.OK
}
