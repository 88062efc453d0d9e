package fanout

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Status is how a component or a whole run ended. A run has the worst status of its components: failed, then gated,
// then ok.
type Status string

// The statuses.
const (
	OK    Status = "ok"
	Fail  Status = "fail"
	Gated Status = "gated"
)

// Run is a plan being carried out. It is not safe for concurrent use.
type Run struct {
	Plan Plan
	// Earlier are the components that an earlier run completed.
	Earlier []string

	ends    map[string]Status
	blocked map[string]string // by component, the first one whose failure or gate blocks it
	outputs map[string]map[string]digest.Value
	waves   map[int]Wave
}

// NewRun starts a run of a plan. It skips the components that earlier, which may be nil, has completed. If earlier is
// of another plan it is ignored, and same is false.
func NewRun(p Plan, earlier *Record) (run *Run, same bool) {
	r := &Run{Plan: p, ends: map[string]Status{}, blocked: map[string]string{}, outputs: map[string]map[string]digest.Value{}, waves: map[int]Wave{}}
	if earlier == nil {
		return r, true
	}
	if earlier.Digest.IsZero() || !digest.Same(earlier.Digest, p.Digest) {
		return r, false
	}
	completed := setOf(earlier.Completed)
	for _, name := range p.Order() {
		if !completed[name] {
			continue
		}
		r.Earlier = append(r.Earlier, name)
		r.ends[name] = OK
		if outs := earlier.Outputs[name]; outs != nil {
			r.outputs[name] = outs
		}
	}
	for _, w := range earlier.Waves {
		r.waves[w.Wave] = w
	}
	return r, true
}

// Due returns those of the named components that have yet to run and are not blocked.
func (r *Run) Due(names []string) []string {
	var due []string
	for _, name := range names {
		_, ended := r.ends[name]
		if !ended && r.blocked[name] == "" {
			due = append(due, name)
		}
	}
	return due
}

// BlockedBy returns the component whose failure or gate blocks this one, or "".
func (r *Run) BlockedBy(component string) string { return r.blocked[component] }

// Settle records how a component ended, and its outputs without sensitive values. Any status but OK blocks its
// dependents.
func (r *Run) Settle(component string, end Status, outputs map[string]digest.Value) {
	r.ends[component] = end
	if end == OK {
		r.outputs[component] = outputs
		return
	}
	for _, name := range r.Plan.Order() { // dependencies come before their dependents
		if r.blocked[name] == "" && r.Plan.orders[name] > r.Plan.orders[component] {
			r.blocked[name] = component
		}
		for _, dep := range r.Plan.dependsOn[name] {
			if r.blocked[name] != "" {
				break
			}
			if dep == component || r.blocked[dep] == component {
				r.blocked[name] = component
			}
		}
	}
}

// SettleWave records the state of a wave that has a gate.
func (r *Run) SettleWave(w Wave) { r.waves[w.Wave] = w }

// Waves are the gated waves in order.
func (r *Run) Waves() []Wave {
	out := make([]Wave, 0, len(r.waves))
	for k := range r.Plan.Waves {
		if w, ok := r.waves[k+1]; ok {
			out = append(out, w)
		}
	}
	return out
}

// LeftBefore returns an error while a wave before k is unfinished, because wave k may depend on it.
func (r *Run) LeftBefore(k int) error {
	for i, wave := range r.Plan.Waves[:min(k-1, len(r.Plan.Waves))] {
		var left []string
		for _, name := range wave {
			if r.ends[name] != OK {
				left = append(left, name)
			}
		}
		if len(left) > 0 {
			return fmt.Errorf("wave %d has work left: %s; run it first, and pass its record with --resume", i+1, strings.Join(left, ", "))
		}
	}
	return nil
}

// Of returns the components that ended with a status, in run order.
func (r *Run) Of(end Status) []string {
	out := []string{}
	for _, name := range r.Plan.Order() {
		if r.ends[name] == end {
			out = append(out, name)
		}
	}
	return out
}

// Blocked are the components that did not run because of how another one ended, in
// run order.
func (r *Run) Blocked() []Skip {
	out := []Skip{}
	for _, name := range r.Plan.Order() {
		// A component in a group may have run together with the dependency that failed.
		ran := r.ends[name] == OK || r.ends[name] == Fail
		if by := r.blocked[name]; by != "" && !ran {
			out = append(out, Skip{Component: name, Reason: Blocked, BlockedBy: by})
		}
	}
	return out
}

// Status returns the run's status so far. gated reports that the run stopped at a gate of its own.
func (r *Run) Status(gated bool) Status {
	switch {
	case len(r.Of(Fail)) > 0:
		return Fail
	case gated || len(r.Of(Gated)) > 0:
		return Gated
	}
	return OK
}

// Record returns the run's progress, to store for a later run.
func (r *Run) Record() Record {
	return Record{Digest: r.Plan.Digest, Completed: r.Of(OK), Failed: r.Of(Fail), Outputs: r.Outputs(), Waves: r.Waves()}
}

// Outputs are those of the components that completed, by component.
func (r *Run) Outputs() map[string]map[string]digest.Value {
	out := map[string]map[string]digest.Value{}
	for name, end := range r.ends {
		if outs := r.outputs[name]; end == OK && outs != nil {
			out[name] = outs
		}
	}
	return out
}
