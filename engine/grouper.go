package engine

import (
	"context"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Grouper plans and applies several roots in one Terraform run, so that a new output of one reaches its readers in the
// same apply.
type Grouper interface {
	// PlanGroup makes one plan and saves it. If some members cannot be in the group, it plans nothing and lists them
	// in Fallbacks. A plan that fails returns a *Told.
	PlanGroup(ctx context.Context, t GroupTarget, sink Sink) (PlannedGroup, error)
	// ApplyGroup applies exactly the saved plan, or refuses to. An error means that the apply could not start.
	ApplyGroup(ctx context.Context, p PlannedGroup, sink Sink) (GroupOutcome, error)
	// RecoverGroup finishes an apply that an earlier process started, by writing each member's state. found is false
	// if nothing was applied.
	RecoverGroup(ctx context.Context, p PlannedGroup) (out GroupOutcome, found bool, err error)
	// Unended lists the group applies on this machine that have not written every member's state, whether they are running
	// or were interrupted.
	Unended() ([]UnendedGroup, error)
	// Forget archives the journal of an unfinished group apply, after a user has confirmed that the members' states are
	// correct.
	Forget(u UnendedGroup) error
}

// UnendedGroup is a group's apply that is still running, or was interrupted.
type UnendedGroup struct {
	Journal string // the path of the file with its states, for messages
	Memo    []byte // the GroupTarget.Memo of the apply
	Err     error  // why the journal cannot be read; Memo is then empty
}

// GroupTarget is everything that a driver needs to plan or apply a group.
type GroupTarget struct {
	Group string `json:"group"` // the group's name, a single word
	// Members are in dependency order. They share one set of credentials, and one complete worktree without a Base.
	Members []GroupMember `json:"members"`
	// RunDir is a private directory of this run and group, outside the worktree.
	RunDir string `json:"runDir"`
	// Memo is what the caller needs to recover the apply. It is stored in the journal.
	Memo []byte `json:"-"`
	// Ready is like Target.Ready, for the whole group. The members' own Ready functions are ignored.
	Ready func() error `json:"-"`
	// Begun is called once the journal is written, before anything is applied. If it fails, nothing is applied.
	// Settled is called once every member has its state, or nothing was applied. If it fails, the journal stays and
	// RecoverGroup calls it again. Either may be nil.
	Begun   func(journal string) error `json:"-"`
	Settled func() error               `json:"-"`
}

// GroupMember is one member of a group.
type GroupMember struct {
	Target Target `json:"target"` // Target.Vars lacks the values that Reads supplies
	// Reads are the values that the member gets from other members of the group.
	Reads []GroupRead `json:"reads"`
	// After lists the members that must apply before this one, although it reads no output of theirs.
	After []string `json:"after"`
}

// GroupRead is an output that one member of a group reads from another.
type GroupRead struct {
	Member string `json:"member"`
	Output string `json:"output"` // dot path: the output, and keys in it
	// Path is where the value goes in the reader's Vars: the variable, then keys
	// and decimal indexes in it.
	Path []string `json:"path"`
}

// GroupFallback is a member that cannot be in its group, and why.
type GroupFallback struct {
	Member string              `json:"member"`
	Kind   report.FallbackKind `json:"kind"`
	Reason string              `json:"reason"` // a sentence for users
}

// PlannedGroup is the saved plan of a group.
type PlannedGroup struct {
	// Root is the text of the generated root, without secrets.
	Root string `json:"-"`

	Target GroupTarget `json:"target"`
	// Fallbacks are sorted by member. When there is any, nothing else is set.
	Fallbacks []GroupFallback `json:"fallbacks"`
	// Digest identifies the plan of the whole group. It is also each member's PlanDigest.
	Digest    digest.Digest   `json:"digest"`
	Members   []PlannedMember `json:"members"`   // in the order of Target.Members
	NoChanges bool            `json:"noChanges"` // no member has anything to apply
	// File and Hash are as in Planned.
	File   string `json:"file"`
	Hash   string `json:"hash"`
	Engine string `json:"engine"`
}

// PlannedMember is one member's part of a group's plan. Its addresses are those of the member's own root.
type PlannedMember struct {
	Member    string             `json:"member"`
	Part      changeset.Part     `json:"-"` // as in Planned
	NoChanges bool               `json:"noChanges"`
	Code      terraform.RunsCode `json:"code"`
	Moves     []string           `json:"-"` // as in Planned
	Outputs   map[string]Output  `json:"-"` // as in Planned
	// Changes are what the plan does to its resources, no-ops left out.
	Changes []PlannedChange `json:"changes"`
	// State is the digest of the state that it was planned from. The apply is refused if that has changed.
	State digest.Digest `json:"state"`
	// Place identifies the location of the member's state, like Planned.State.
	Place string `json:"-"`
	// Stored, Details, Evidence, Warnings and Unhidden are as in Planned.
	Unhidden *Planned            `json:"-"`
	Stored   *terraform.Stored   `json:"-"`
	Evidence *terraform.Evidence `json:"-"`
	Details  terraform.Details   `json:"-"`
	Warnings []string            `json:"-"`
}

// PlannedChange is one resource change of a plan.
type PlannedChange struct {
	Address string           `json:"address"`
	Action  changeset.Action `json:"action"`
}

// GroupOutcome is how an apply of a group ended.
type GroupOutcome struct {
	// Unknown and Moved are as in Outcome, for the whole group.
	Unknown bool            `json:"unknown"`
	Moved   bool            `json:"moved"`
	Error   string          `json:"error"`   // for users; empty if every member succeeded
	Members []MemberOutcome `json:"members"` // in the order of the target's members
	Fault   error           `json:"-"`       // the internal cause of Error, for the log
}

// MemberOutcome is how one member of a group ended.
type MemberOutcome struct {
	Member  string               `json:"member"`
	Status  report.OutcomeStatus `json:"status"`
	Error   string               `json:"error"` // for users; empty after a success
	Outputs map[string]Output    `json:"-"`     // after the apply; they may include secrets
	// Progress is as in Outcome.
	Progress run.Progress `json:"progress,omitzero"`
}
