// Package report defines the pr-report document, which other tools read: what one plan or apply of a pull request or green
// commit found, decided and did. It also has the exit codes and the messages for people. It decides nothing about
// approvals and renders no Markdown.
package report

import (
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/record"
)

// Schema is the $schema of every report; Contract its version.
const (
	Schema   = "https://intentius.io/chant/schemas/workspace/pr-report/v1/pr-report.schema.json"
	Contract = 1
)

// Stage says whether a report is about planning a pull request or applying.
type Stage string

// The stages.
const (
	Plan  Stage = "plan"
	Apply Stage = "apply"
)

// Status is how the run as a whole ended.
type Status string

// The statuses.
const (
	Planned    Status = "planned"
	PlanFailed Status = "plan-failed"
	Nothing    Status = "nothing"
	Applied    Status = "applied"
	Failed     Status = "failed"
	Refused    Status = "refused"
	Waiting    Status = "waiting"
)

// Refusal is why a refused run was refused; empty unless Status is Refused.
type Refusal string

// The refusals.
const (
	NotApproved   Refusal = "not-approved"
	PlanChanged   Refusal = "plan-changed"
	NotAReviewer  Refusal = "not-a-reviewer"
	NoPullRequest Refusal = "no-pull-request"
	NotGreen      Refusal = "not-green"
)

// Report is one pr-plan.json or pr-apply.json.
type Report struct {
	Schema    string              `json:"$schema"`
	Contract  int                 `json:"contract"`
	Stage     Stage               `json:"stage"`
	PR        *int                `json:"pr"` // null on a green apply and when no pull request was found
	Env       string              `json:"env"`
	Project   string              `json:"member,omitempty"` // "" for the top-level project
	Base      string              `json:"base"`             // full sha: merge base (plan) or last applied commit (green)
	Head      string              `json:"head"`             // full sha: pull request head, or the commit applied
	Op        string              `json:"op"`
	Gate      string              `json:"gate"`
	Digest    digest.Digest       `json:"digest"`            // of the whole document; "" when nothing was planned
	Sources   string              `json:"sources,omitempty"` // hash of the plan's sources and evidence
	Status    Status              `json:"status"`
	Refusal   Refusal             `json:"refusal,omitempty"`
	Message   string              `json:"message,omitempty"` // for people, see messages.go
	Approval  Approval            `json:"approval"`
	Selection graph.Selection     `json:"selection"`
	Members   []Member            `json:"members"` // sorted by member
	ChangeSet *changeset.Document `json:"changeSet"`
	Resumed   *Resumed            `json:"resumed,omitempty"`

	Green     *Green     `json:"green,omitempty"`
	Waves     []Wave     `json:"waves,omitempty"`
	Rounds    []Round    `json:"rounds,omitempty"`
	Groups    []Group    `json:"groups,omitempty"`
	Fallbacks []Fallback `json:"fallbacks,omitempty"`

	// RunsCode says per change-set member what planning or applying it executes
	// besides the providers.
	RunsCode map[string]RunsCode `json:"runsCode,omitempty"`
	// Details are by member. Warnings are about the change as a whole.
	Details  map[string]Details `json:"details,omitempty"`
	Warnings []string           `json:"warnings,omitempty"`
	// StateChanges are those of Warnings about states that are destroyed, left behind or unexpectedly empty.
	StateChanges []string `json:"stateChanges,omitempty"`
	// Cancelled says who cancelled the run, as in "cancelled by alice".
	Cancelled string `json:"cancelled,omitempty"`
	// NoState has the roots that were planned against an empty state.
	NoState []string `json:"noState,omitempty"`
	// Adopted has the roots that a pull request declares for existing code.
	Adopted []RootState `json:"adopted,omitempty"`
}

// RootState is what a root's backend holds.
type RootState struct {
	Root  string `json:"root"`
	State string `json:"state"`
	// Resources is nil if the state was not read.
	Resources *int `json:"resources,omitempty"`
	// Guess lists the settings that choose the state and are not confirmed.
	Guess []string `json:"guess,omitempty"`
	// Undeclared are the workspaces of the backend that no root has.
	Undeclared []string `json:"undeclaredWorkspaces,omitempty"`
	Problem    string   `json:"problem,omitempty"`
}

// ApprovalStatus is what the gate said about this report's digest.
type ApprovalStatus string

// The approval states. Changed means an approval stands for another digest.
const (
	Approved ApprovalStatus = "approved"
	Changed  ApprovalStatus = "changed"
	Pending  ApprovalStatus = "pending"
)

// Approval says whether the plan is approved, and by whom.
type Approval struct {
	Status     ApprovalStatus `json:"status"`
	ApprovedBy []string       `json:"approvedBy,omitempty"` // principals
	// Partial lists the approvers so far at a gate that needs more approvals.
	Partial []string `json:"partial,omitempty"`
	// Approved is the approved digest if that is not the report's: when the status is Changed, or when the rest of an
	// apply runs under the approval of its whole plan.
	Approved *digest.Digest `json:"approved,omitempty"`
	// Uncovered lists the members of a pull request that its approval no longer covers.
	Uncovered []Cover `json:"uncovered,omitempty"`
	// Behind lists the members whose plan includes approved merges that have to apply first.
	Behind []string `json:"behind,omitempty"`
	// NotStored reports that the plan seems to show a secret, so the apply needs its own approval.
	NotStored bool `json:"notStored,omitempty"`
	// Code says why the gate is closed, and Rejected why each of its approvals does not count.
	Code     gate.Code        `json:"reasonCode,omitempty"`
	Rejected []gate.Rejection `json:"rejected,omitempty"`
	// Includes are the unapplied merges that a pull request's plan includes, newest first.
	Includes []Merge `json:"includes,omitempty"`
	// Unreviewed are the other merges whose code that plan would run, and that have no valid approval.
	Unreviewed []Unreviewed `json:"unreviewed,omitempty"`
	// UnknownAuthors are the addresses without an account in the unapproved merges under a pull request's plan.
	UnknownAuthors []string `json:"unknownAuthors,omitempty"`
	// Missing are the owners and waivers that the plan lacks, of all its Needs.
	Missing []gate.Need `json:"missing,omitempty"`
	Needs   []gate.Need `json:"-"`
}

// MemberStatus is how one member ended.
type MemberStatus string

// The member statuses.
const (
	MemberPlanned    MemberStatus = "planned"
	MemberPlanFailed MemberStatus = "plan-failed"
	MemberApplied    MemberStatus = "applied"
	MemberFailed     MemberStatus = "failed"
	MemberBlocked    MemberStatus = "blocked"
	MemberHeld       MemberStatus = "held"
)

// Member is one change-set member of the run.
type Member struct {
	Member        string         `json:"member"`
	Component     string         `json:"component"`
	PlanDigest    *digest.Digest `json:"planDigest"` // null when it did not plan
	Status        MemberStatus   `json:"status"`
	Counts        Counts         `json:"counts"`
	UnknownInputs []UnknownInput `json:"unknownInputs,omitempty"` // counts print as "?" when any, unless Previewed
	// Previewed says that the plan was made with stand-ins for UnknownInputs.
	Previewed bool `json:"previewed,omitempty"`
	// PlannedInputs are the outputs, as component.output, whose new values the plan took from their roots' plans.
	PlannedInputs []string `json:"plannedInputs,omitempty"`
	// WaitReason says why a root that reads remote state could not be planned with the new outputs, and so has
	// UnknownInputs.
	WaitReason string `json:"waitReason,omitempty"`
	// CloudReadAt is when the cloud was last read, if that was for an earlier plan.
	CloudReadAt time.Time `json:"cloudReadAt,omitzero"`
	// Provisional says that the member waits for an upstream output, and is shown with a plan made from mock values.
	Provisional bool   `json:"provisional,omitempty"`
	Error       string `json:"error,omitempty"`
	// BlockedBy is the component whose failure or wait holds this member back.
	BlockedBy string `json:"blockedBy,omitempty"`
	// Moved reports that the step applied nothing, because its target changed since the plan. Such a failure has exit code
	// 3.
	Moved bool `json:"moved,omitempty"`
	// Cause says why the member was not allowed to start. Reason continues a sentence that begins with its name.
	Cause  record.Cause `json:"cause,omitempty"`
	Reason string       `json:"reason,omitempty"`
	// MayExist has the resources that a lost step was to create or replace. They may exist outside the state.
	MayExist []string `json:"mayExist,omitempty"`
	// Resources has the result of each planned change, if the member failed in this run.
	Resources []record.ResourceChange `json:"resources,omitempty"`
}

// Counts are entries by action; a replacement counts once, under Replace.
type Counts struct {
	Create  int `json:"create"`
	Update  int `json:"update"`
	Replace int `json:"replace"`
	Delete  int `json:"delete"`
}

// UnknownInput is a read whose value was not known when the member was planned.
type UnknownInput struct {
	From   string `json:"from"` // component
	Output string `json:"output"`
}

// Resumed lists the components an earlier attempt already applied.
type Resumed struct {
	Applied []string `json:"applied"`
}

// Green describes the apply of a green commit: the merges that it includes, and which approval covers each member.
type Green struct {
	Commit  string  `json:"commit"`
	Base    string  `json:"base"`
	Merges  []Merge `json:"merges"` // newest first
	Cover   []Cover `json:"cover"`  // sorted by member
	Approve string  `json:"approve,omitempty"`
	// Hotfixes are offered for some of the components that wait for an earlier environment.
	Hotfixes []Hotfix `json:"hotfixes,omitempty"`
}

// Merge is one first-parent commit of the applied range.
type Merge struct {
	Commit     string         `json:"commit"`
	PR         *int           `json:"pr"`       // null when no pull request merged it
	Approved   *digest.Digest `json:"approved"` // null when no approval stands for it
	ApprovedBy []string       `json:"approvedBy,omitempty"`
	// Invalid says why an approval that was recorded with the merge no longer counts.
	Invalid string `json:"invalid,omitempty"`
	// Authors is set under the review rule, if the merge needs an approver who is not one of them.
	Authors []string `json:"authors,omitempty"`
	// Missing are the code owners whose approval the merge lacks, and whom the pull request planned on top of it does not
	// ask.
	Missing []gate.Need `json:"missing,omitempty"`
}

// CoverStatus says whether a member may apply without an approval of its own.
type CoverStatus string

// The cover states.
const (
	Covered    CoverStatus = "covered"
	Uncovered  CoverStatus = "uncovered"
	NothingDue CoverStatus = "nothing"
)

// Cover is one member's coverage.
type Cover struct {
	Member string      `json:"member"`
	Status CoverStatus `json:"status"`
	By     *CoverBy    `json:"by,omitempty"`
	Reason string      `json:"reason,omitempty"` // why not, for people
	Diff   string      `json:"diff,omitempty"`   // link to the changes that Reason names
	Code   cover.Code  `json:"reasonCode,omitempty"`
}

// CoverBy names the approval that covers a member.
type CoverBy struct {
	PR     int           `json:"pr"` // 0 for the gate of an earlier green commit
	Digest digest.Digest `json:"digest"`
	Op     string        `json:"op,omitempty"` // of that gate
}

// WaveStatus is the state of a wave or a round.
type WaveStatus string

// The statuses of a wave or a round. There is no "covered" status, because a covered wave applies at once; Via records
// that.
const (
	WaveApplied    WaveStatus = "applied"
	WaveWaiting    WaveStatus = "waiting"
	WaveFailed     WaveStatus = "failed"
	WaveBlocked    WaveStatus = "blocked"
	WaveNotStarted WaveStatus = "not-started"
)

// Via says under what a wave applied.
type Via string

// The ways a wave, or a whole apply, is allowed.
const (
	ViaMerges   Via = "merges"
	ViaGate     Via = "gate"
	ViaCoverage Via = "coverage"
)

// Wave is one row of a gated-wave apply.
type Wave struct {
	Wave       int           `json:"wave"` // 1-based
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Components []string      `json:"components"`
	Digest     digest.Digest `json:"digest"`
	Status     WaveStatus    `json:"status"`
	Code       gate.Code     `json:"reasonCode,omitempty"` // why the gate is closed
	Via        Via           `json:"via,omitempty"`
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	Sources    string        `json:"sources,omitempty"` // while it waits
	Approve    string        `json:"approve,omitempty"` // the line to copy, while it waits
}

// Round is a further plan and approval during an apply, for members whose upstream outputs changed. It also describes the
// gate of a component or a root.
type Round struct {
	Round int `json:"round"` // the first is 2; 0 at a component gate
	// Component is set if the gate is one of that component's steps.
	Component  string        `json:"component,omitempty"`
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Members    []RoundMember `json:"members"`
	Digest     digest.Digest `json:"digest"` // set digest of the members; "" until they are planned
	Status     WaveStatus    `json:"status"`
	Code       gate.Code     `json:"reasonCode,omitempty"` // why the gate is closed
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	Sources    string        `json:"sources,omitempty"` // while it waits
	Approve    string        `json:"approve,omitempty"`
	// Roots marks a gate for members that no approval covers, in an environment whose roots advance separately. It is one
	// root's gate if Component is set, and otherwise that of all such roots. Reason says why its approvals do not open it.
	Roots  bool   `json:"roots,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// RoundMember is a member that is planned again in a round, with the upstream outputs whose change caused that.
type RoundMember struct {
	Member string `json:"member"`
	Reads  []Read `json:"reads"`
}

// Read is one upstream output, with the value that was planned with and the current one. Both are redacted if
// sensitive.
type Read struct {
	From    string `json:"from"` // component
	Output  string `json:"output"`
	Planned string `json:"planned"`
	Now     string `json:"now"`
}

// Group is several components planned and applied as one.
type Group struct {
	Group      string        `json:"group"`
	Wave       int           `json:"wave"`
	Capability string        `json:"capability"`
	Members    []string      `json:"members"`
	Digest     digest.Digest `json:"digest"`
	Outcome    []Outcome     `json:"outcome,omitempty"`
}

// OutcomeStatus is how one member of a group ended.
type OutcomeStatus string

// The outcomes of a group's member. A partial one has made some of its changes, or all of them without saving its state. A
// failed one has made none.
const (
	OutcomeApplied    OutcomeStatus = "applied"
	OutcomePartial    OutcomeStatus = "partial"
	OutcomeFailed     OutcomeStatus = "failed"
	OutcomeNotStarted OutcomeStatus = "not-started"
	OutcomeNoChanges  OutcomeStatus = "no-changes"
)

// Outcome is one member's end inside a group.
type Outcome struct {
	Member string        `json:"member"`
	Status OutcomeStatus `json:"status"`
}

// Fallback is a component that could have grouped and did not.
type Fallback struct {
	Component string       `json:"component"`
	Kind      FallbackKind `json:"kind"`
	Reason    string       `json:"reason"`
}

// FallbackKind is why a component did not group.
type FallbackKind string

// The fallback kinds.
const (
	FallbackWaveGate    FallbackKind = "wave-gate"
	FallbackSteps       FallbackKind = "steps"
	FallbackCapability  FallbackKind = "capability"
	FallbackAlone       FallbackKind = "alone"
	FallbackOff         FallbackKind = "off"
	FallbackLive        FallbackKind = "live"
	FallbackEngine      FallbackKind = "engine"
	FallbackBackend     FallbackKind = "backend"
	FallbackProvider    FallbackKind = "provider"
	FallbackConfig      FallbackKind = "config"
	FallbackRemoteState FallbackKind = "remote-state"
	FallbackReads       FallbackKind = "reads"
	FallbackPlan        FallbackKind = "plan"
)

// RunsCode is what planning or applying a member executes.
type RunsCode struct {
	Provisioners          []Provisioner `json:"provisioners,omitempty"`
	External              []string      `json:"external,omitempty"` // addresses of external data sources
	DeferredReads         bool          `json:"deferredReads,omitempty"`
	ProviderConfigChanged bool          `json:"providerConfigChanged,omitempty"` // against the last applied or base plan
	BackendChanged        bool          `json:"backendChanged,omitempty"`
}

// Provisioner is one provisioner block.
type Provisioner struct {
	Address string `json:"address"` // of the resource
	Type    string `json:"type"`    // local-exec, remote-exec, file
}

// IsHole reports whether the member waits for an input and has no preview.
func (m Member) IsHole() bool { return len(m.UnknownInputs) > 0 && !m.Previewed }
