package executor

import (
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// StepStatus is how a step ended.
type StepStatus string

// Step statuses. RollbackOptedOut means that the step applied, its component failed later, and it
// has no rollback.
const (
	StepOK           StepStatus = "ok"
	StepFailed       StepStatus = "fail"
	StepSkipped      StepStatus = "skipped"
	RollbackOptedOut StepStatus = "rollback-opted-out"
)

// StepRecord is the result of one step, without its outputs.
type StepRecord struct {
	Component  string     `json:"component"`
	Phase      string     `json:"phase"`
	Kind       string     `json:"kind"`
	Status     StepStatus `json:"status"`
	DurationMs int64      `json:"durationMs"`
	Note       string     `json:"note,omitempty"`
	Error      string     `json:"error,omitempty"`
}

// ComponentResult is how one component ended.
type ComponentResult struct {
	Component string             `json:"component"`
	OK        bool               `json:"ok"`
	Status    fanout.Status      `json:"status"`
	Records   []StepRecord       `json:"records"`
	Gate      *guards.GateAnswer `json:"gate,omitempty"` // the gate it stopped at, if any
	// Waits names the changed input that holds it back.
	Waits string `json:"waits,omitempty"`
	// Moved says that it failed only because a target changed after it was planned.
	Moved bool `json:"moved,omitempty"`
}

// Problem is the first error of the component, "" for none.
func (r ComponentResult) Problem() string {
	for _, s := range r.Records {
		if s.Status == StepFailed {
			return s.Error
		}
	}
	return ""
}

// Add records how one more step ended.
func (r *ComponentResult) Add(m *run.MemberState, took time.Duration, note string) {
	step := StepRecord{Component: m.Component, Phase: m.Phase, Kind: m.Step, Status: StepSkipped, DurationMs: took.Milliseconds(), Note: note, Error: m.Error}
	switch {
	case m.Status == run.Applied || m.Status == run.NoChanges:
		step.Status = StepOK
	case m.Status == run.Failed || m.Status == run.Unknown:
		// Moved is never set for a group. If its state changed, Terraform rejects the stale plan, which is an ordinary
		// failure.
		r.Moved = m.Moved && m.Group == "" && (r.Moved || r.Status != fanout.Fail)
		step.Status, r.Status = StepFailed, fanout.Fail
	case r.Status == fanout.OK:
		r.Status = fanout.Gated
	}
	r.Component, r.OK, r.Records = m.Component, r.Status == fanout.OK, append(r.Records, step)
}

// Rollout is how the waves ended.
type Rollout struct {
	Status  fanout.Status
	Results []ComponentResult
	// Gate is the closed gate of the rollout or a wave.
	Gate *guards.GateAnswer
	// Waiting has the plans of the waiting wave.
	Waiting *WavePlan
	// Groups and Fallbacks list the groups, and why other components are in none.
	Groups    []report.Group
	Fallbacks []report.Fallback
}

// WavePlan is the plans of one wave, for one gate.
type WavePlan struct {
	Document *changeset.Document
	Digest   digest.Digest // set digest of its members

	shown guards.Shown
}

// NewWavePlan returns the plan that approvers are asked to approve at the gate of a wave.
func NewWavePlan(set *planning.PlanSet) (*WavePlan, error) {
	d, err := changeset.WaveDigest(set.Document.Members)
	return &WavePlan{Document: set.Document, Digest: d, shown: guards.ShownOf(set.Side())}, err
}

// Shown is what an approver of the wave sees beside the document.
func (w *WavePlan) Shown() guards.Shown { return w.shown }

// Fail records a failure that belongs to none of the component's steps.
func (r *ComponentResult) Fail(phase, kind, why string) {
	r.OK, r.Status = false, fanout.Fail
	r.Records = append(r.Records, StepRecord{Component: r.Component, Phase: phase, Kind: kind, Status: StepFailed, Error: why})
}
