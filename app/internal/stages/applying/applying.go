// Package applying implements apply and promote, which plan a whole commit first and then
// decide which approvals cover it.
//
// An apply finds its target (run.go), plans (plan.go), reads the history (history.go) and newer commits
// (tip.go), decides (decide.go), executes (execution.go) and records (finish.go). A repair runs the same
// steps. Decisions read the attempt, never the report.
//
// A promote shares the lease and the records of applies, so neither deploys an older commit over the
// other's. Each of its gates binds the whole change set, so that an approver sees all that is released.
package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
)

// ApplyInput names the environment and green commit to apply.
type ApplyInput struct {
	Site   *repository.Site
	Branch string
	Env    string
	Member string // workspace member, "" for the root project
	// Commit is the commit to apply; "" means the newest green one.
	Commit string
	// Base is the base of the first apply; "" means the previous green commit, or else the parent.
	Base string
	// Gate overrides the env's gate and RequireReview adds the review rule, as
	// the command line may; neither can loosen the declaration.
	Gate          string
	RequireReview bool
	// Comments is nil where a server reads them.
	Comments CommentReader
	// Job records missing merges first, and leaves the mark that Due reads. OnlyMember limits that
	// recording to Member. IfDue implies Job, and returns ErrNotDue if Due is false.
	Job, OnlyMember, IfDue bool
	// WaveGate gates each wave after the first. Wave is the only wave to apply, from 1; 0 means all.
	WaveGate string
	Wave     int
	// Correct names drifted components. If set, the commit must be the last applied one, and they are applied again.
	Correct []string
	// Earlier is the previous apply of this environment, if it is stored.
	Earlier *Apply
	// Resume is the resume record of an unfinished apply, or nil.
	Resume   *resume.Record
	DryRun   bool   // promote only: plan and write nothing
	Dir      string // run directory, needed until the apply finishes
	Journal  Journal
	Progress func(line string)
	// Found is called as soon as the commit is known. It may be nil.
	Found func(commit string) error
	// Held is asked before each step, about the pull requests that the apply includes. It may be nil.
	Held runctl.Held
	// Unattended is set if a server started the apply. Running a commit again then does not count as a user's
	// request to retry its interrupted steps.
	Unattended bool

	repair  *record.Repair
	overlap Overlap
}

// Apply is the state of one apply. It is stored as JSON, to resume after a crash.
type Apply struct {
	Branch string        `json:"branch"`
	Policy guards.Policy `json:"policy"`
	Member string        `json:"member,omitempty"`
	Prefix string        `json:"prefix"`
	Op     string        `json:"op"`
	Token  string        `json:"token"` // identifies the attempt
	// Follows is the token of the previous attempt. Any other token belongs to a newer run.
	Follows string `json:"follows,omitempty"`
	Dir     string `json:"dir"`
	// Pass is the main pass, which plans every member. Later has the following ones.
	Pass
	Later  []*Pass        `json:"later,omitempty"`
	FanOut digest.Digest  `json:"fanOut"`          // component-fan-out digest of the selection
	Tried  []string       `json:"tried,omitempty"` // see PlanInput
	Report report.Report  `json:"report"`
	Merges []record.Merge `json:"merges,omitempty"` // of the range, newest first
	// Unfinished is the previous attempt, if it did not finish.
	Unfinished *record.Attempt `json:"unfinished,omitempty"`
	// EarlierApprovals counts the approvals at the gates of the range's earlier commits.
	EarlierApprovals int `json:"earlierApprovals,omitempty"`
	// Approvers has the approvers of each key in a pass's Covering, and of its ownersKey. Earlier has those keys that are gates.
	Approvers map[string][]string `json:"approvers,omitempty"`
	Earlier   []record.Gate       `json:"earlier,omitempty"`
	// Before has the results of earlier applies of the same commit.
	Before Before `json:"before"`
	// ComponentGates are the components' own gates that were checked, each with the plans behind
	// it, and AtGate the members that wait at one. A promote has its gates in Release.
	ComponentGates []*Pass  `json:"componentGates,omitempty"`
	AtGate         []string `json:"atGate,omitempty"`
	// RootGates are the gates of the members that no approval covers, in an apply by root.
	RootGates []*Pass `json:"rootGates,omitempty"`
	// Range has every commit since the base, newest first, and Ahead the members that have applied one of them.
	Range []string          `json:"range,omitempty"`
	Ahead map[string]string `json:"ahead,omitempty"`
	// Members are the environment's. Upstream has those that each planned one depends on or reads.
	Members  []string            `json:"members,omitempty"`
	Upstream map[string][]string `json:"upstream,omitempty"`
	// Holds are as the apply found them, less those that it ignores because it is a Retry.
	Holds record.Holds `json:"holds,omitzero"`
	Retry bool         `json:"retry,omitempty"`
	// States is as the apply found it. It is nil for a correction, which removes no root.
	States *record.States `json:"states,omitempty"`
	// Stops has the members that may not start. Seen identifies the approvals that were read.
	Stops     map[string]record.Stop `json:"stops,omitempty"`
	Seen      []string               `json:"seen,omitempty"`
	StartedAt string                 `json:"startedAt,omitempty"`
	// Errors has those of the members that failed in an earlier run.
	Errors map[string]string `json:"errors,omitempty"`
	// Pending has the commits that stopped members still carry, once an apply by root has ended.
	Pending []string `json:"pending,omitempty"`
	// Release is set for a promote.
	Release *Release `json:"release,omitempty"`
	// Correction is set for a drift correction or a replacement.
	Correction *Correction `json:"correction,omitempty"`
	// OnlyWave is the only gated wave to apply; 0 means all.
	OnlyWave int `json:"onlyWave,omitempty"`
	// Stopped is the previous apply's progress, until this one starts.
	Stopped *resume.Record `json:"stopped,omitempty"`
	// Round is the last round that opened; the main pass is round 1.
	Round int `json:"round"`
	// Waits is the reason for waiting, if no round explains it.
	Waits string `json:"waits,omitempty"`
	// Fresh requests a new apply of the same commit, after a halt or an unknown outcome.
	Fresh bool `json:"fresh,omitempty"`
	// Cancelled says who cancelled a server's run that did not finish.
	Cancelled string `json:"cancelled,omitempty"`
	// Open has the IDs of the locks that prevented planning.
	Open []string `json:"open,omitempty"`
	// Again counts the consecutive fresh applies that led to this one.
	Again int `json:"again,omitempty"`
	// Tries counts failed attempts to resume after a crash.
	Tries int `json:"tries,omitempty"`
	// Warnings are shown to the user.
	Warnings []string `json:"warnings,omitempty"`

	// These are the results of CaughtUp and HandedOver.
	caughtUp, handedOver bool
	// lastReserved are the members that it still had when it ended, after a handover.
	lastReserved []string
}

// Journal stores an apply across restarts. Save returns only when it is durable.
type Journal interface {
	Save(ctx context.Context, a *Apply) error
}
