package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// Target is what one member is planned from and applied to.
type Target struct {
	Member string `json:"member"` // change-set member, the root's name for terraform-apply
	// Kind is the step's kind, and Input its fields with references resolved.
	Kind  string                  `json:"kind,omitempty"`
	Input map[string]digest.Value `json:"-"`
	// Env and Project are where the step runs, for the commands that a message offers. Project is "" at the top.
	Env     string `json:"-"`
	Project string `json:"-"`
	// Instance names the pull request environment to deploy a separate copy for, or is empty.
	Instance string `json:"instance,omitempty"`
	// Root as declared; Root.Dir is relative to ProjectDir.
	Root       project.Root `json:"root"`
	ProjectDir string       `json:"projectDir"` // absolute directory of the project in the worktree
	Worktree   string       `json:"worktree"`   // absolute checkout root, the widest directory code may read
	// Base is the checkout that is seen at Worktree, read-only, in all but Own,
	// directories of the worktree as Planner.Own lists them: the worktree itself
	// then has only those. Without a Base it has every file.
	Base string   `json:"base"`
	Own  []string `json:"own"`
	// Vars are the step's variables with every reference resolved.
	Vars map[string]digest.Value `json:"vars"`
	// Secrets are the sensitive outputs of others among the values of Vars, to which
	// the planner's own code sees them as plain values: the part of a plan made with any
	// hides what may derive from them, and no line of it or of its apply shows one of them.
	Secrets []digest.Value `json:"-"`
	// Inflow is for the plan of a root. Without it, any value may derive from Secrets.
	Inflow *Inflow `json:"-"`
	// CompareKey makes the hashes by which hidden values are compared. It may be empty.
	CompareKey terraform.Key `json:"-"`
	// Repeats are the [Output.Repeats] of the outputs among the values of Vars. A plan hides only that text.
	Repeats []digest.Value `json:"-"`
	// Credentials are KEY=VALUE pairs of exactly one set, plan or apply, never
	// both.
	Credentials []string `json:"credentials"`
	// RunDir is a private directory of this run and member outside the
	// worktree; saved plans and status files live there.
	RunDir string `json:"runDir"`
	// Apart are the declared roots whose states this one must not touch: with any,
	// a state that is not proven to be that of Root.Workspace alone is refused
	// before it is read or written.
	Apart []project.Root `json:"-"`
	// Made is called once the plan is saved and has only to be read, for whoever gets
	// ready for it meanwhile; it does not block. nil is nobody.
	Made func() `json:"-"`
	// Destroy plans the end of everything in the state.
	Destroy bool `json:"-"`
	// Replace has the addresses to replace even if they have not changed.
	Replace []string `json:"-"`
	// Ready is asked right before the process that applies starts, which may be
	// long after Apply was called: an error keeps it from starting and is what
	// Apply returns. nil is ready.
	Ready func() error `json:"-"`
	// Keeper is told of a state that no backend took; nil is nobody.
	Keeper Keeper `json:"-"`
	// PlanOnly says that the plan will not be applied, so its files need not be saved.
	PlanOnly bool `json:"-"`
	// DifferingVars names the variables whose TF_VAR_ value in the apply credentials is
	// not the one in the plan credentials.
	DifferingVars []string `json:"-"`
	// OtherIdentity says that the apply may have other credentials than the plan.
	OtherIdentity bool `json:"-"`
	// SameIdentityIn names the clouds, of aws, azure and google, in which both have one identity all the same.
	SameIdentityIn []string `json:"-"`
	// Accept is given the plan that Apply makes if the saved one has the plan's identity in it. An error
	// keeps it from applying, and is what Apply returns. If Accept is nil, the digests must be equal.
	Accept func(Planned) error `json:"-"`
	// Upstream has the outputs of the Terragrunt units that this one depends on, by
	// directory in the checkout. Terragrunt reads those of any other unit by itself.
	Upstream map[string]map[string]Output `json:"-"`
	// Overlays replace outputs of the remote states that the root reads. Such a plan is not saved.
	Overlays []Overlay `json:"-"`
	// PlainUnit says that a Terragrunt unit has no hooks, arguments or error rules, so its
	// plan needs no second run of Terragrunt.
	PlainUnit bool `json:"-"`
	// SelectsWorkspace says that a unit's hooks may select a workspace.
	SelectsWorkspace bool `json:"selectsWorkspace,omitempty"`
	// RemoteUnit is set for a Terragrunt unit whose module is not in the checkout.
	RemoteUnit *RemoteUnit `json:"-"`
	// Stack is the directory, in the checkout, of the Terragrunt stack that generates the root.
	Stack string `json:"-"`
	// CheckoutName is set if the root's code reads the name of its checkout. Worktree then ends with it.
	CheckoutName string `json:"-"`
	// Git is set if the root's code runs git. There must be no Base then.
	Git *Git `json:"-"`
	// Pinned is set if a unit takes its module from an earlier commit of the repository.
	Pinned *Pinned `json:"-"`
	// ListWorkspaces asks Inspect for those of the root's backend.
	ListWorkspaces bool `json:"-"`
	// Checks run on each plan with changes. Each adds at least one finding to its details.
	Checks []Check `json:"-"`
	// Earlier has what a step other than a root has deployed, oldest first: its last applied version,
	// and then each one whose apply has started since. Only a plan gets it.
	Earlier []EarlierStep `json:"-"`
	// Claimed returns the resources that other steps declare, as members by resource ID. It is slow, so
	// a plan calls it only before it deletes something. It may be nil.
	Claimed func(context.Context) (map[string]string, error) `json:"-"`
	// Followed says that another environment comes after this one.
	Followed bool `json:"-"`
	// Reuse is nil for a plan that shares nothing with others.
	Reuse *Reuse `json:"-"`
}

// EarlierStep is a step with the fields and files of an earlier commit, and with today's credentials.
type EarlierStep struct {
	Target

	Commit string
	// Unfinished says that its apply started and did not succeed, so any part of it may be deployed.
	Unfinished bool
	// Same says that its fields and files are those of the step that is planned.
	Same bool
}

// Check is a policy with its files.
type Check struct {
	project.Rule

	// Dir has the files, unless there is an Err.
	Dir string
	Err error
	// Replaced reports that the planned pull request changes the policy, so that a broken one can be repaired.
	Replaced bool
}

// Git is what git answers in a root's checkout. Remote has no credentials.
type Git struct{ Remote, Branch, Commit string }

// Pinned is a commit, and a directory with a pack of its objects.
type Pinned struct{ Commit, Pack string }

// RemoteUnit describes what Terragrunt downloads for a unit.
type RemoteUnit struct {
	Source    string
	Generated []string // the files that it writes into the download
}

// Planned is one member's plan, saved.
type Planned struct {
	Target Target `json:"target"`
	// Part is not kept with a plan that is stored: the document holds it, and a
	// member without a plan has none that reads.
	Part changeset.Part `json:"-"`
	// NoChanges is the planner's own word that there is nothing to apply
	// (terraform's detailed exit code 0).
	NoChanges bool `json:"noChanges"`
	// File is the saved plan outside the worktree and Hash its SHA-256 in hex;
	// an applier refuses a file whose hash differs.
	File string             `json:"file"`
	Hash string             `json:"hash"`
	Code terraform.RunsCode `json:"code"`
	// Moves are the outputs, or parts of them, that do not stand once it is applied: dot
	// paths without a value, as terraform.Moves has them. Only planning asks.
	Moves []string `json:"-"`
	// Outputs has the new values of the changed outputs that are known and hold no secret. The value of a
	// removed one is absent.
	Outputs map[string]Output `json:"-"`
	// Engine is the tool and its version, "terraform 1.11.4"; part of the
	// member's source.
	Engine string `json:"engine"`
	// State names where the state is, the same for two plans where they share it. Of a
	// target that has Apart it says so in full.
	State string `json:"-"`
	// Warnings are for the reviewer, with secrets masked. No digest includes them.
	Warnings []string `json:"warnings,omitempty"`
	// Details are what a reviewer approves besides resource changes.
	Details terraform.Details `json:"details,omitzero"`
	// Evidence is nil for a kind whose document shows everything.
	Evidence *terraform.Evidence `json:"evidence,omitempty"`
	// Stored is nil for a step without a state.
	Stored *terraform.Stored `json:"stored,omitempty"`
	// ChangedInputs are the files whose code owners the plan needs. No planner sets them.
	ChangedInputs []string `json:"changedInputs,omitempty"`
	// Unhidden has the Part and the Evidence from before copies of sensitive values were hidden, or is nil if there
	// were none. It is for comparing with older approvals, and must never be stored or shown.
	Unhidden *Planned `json:"-"`
	// Reused says that it is the result of an earlier plan, after Reuse.Mask. It has no File.
	Reused bool `json:"-"`
}

// Deny adds the denial of a built-in rule, which count of the environment's approvers can waive.
func (p *Planned) Deny(rule string, count int, message string) {
	finding := terraform.Finding{Policy: rule, Level: terraform.Denied, Message: message}
	if slices.Contains(p.Details.Findings, finding) {
		return
	}
	evidence := *cmp.Or(p.Evidence, &terraform.Evidence{}) // a cache may have the same one
	evidence.Objections = append(slices.Clip(evidence.Objections), terraform.Objection{Rule: rule, Message: message, Count: count})
	p.Evidence = &evidence
	p.Details.Findings = append(slices.Clip(p.Details.Findings), finding)
}

// Output is one output value standing now.
type Output struct {
	Value     digest.Value
	Sensitive bool
	// Type is the value's Terraform type, if it is known.
	Type digest.Value `json:"-"`
	// Repeats is an array of the sensitive strings of its state that an unmarked output contains, or is absent.
	Repeats digest.Value `json:"-"`
}

// Sink receives progress lines while a step runs, scrubbed of secrets.
type Sink func(line string)

// Told is an error in words meant for people: a planner's own, or what is wrong
// with what was declared. Any other error of a planner or applier is a fault of
// the machine it runs on; its text may name paths there and belongs in a log.
type Told struct{ Err error } //nolint:errname // reads as what it is

func (e *Told) Error() string { return e.Err.Error() }
func (e *Told) Unwrap() error { return e.Err }

// Tell makes an error one that people may read.
func Tell(err error) error { return &Told{Err: err} }

// Planner makes a plan and saves it. It changes nothing outside RunDir and the
// worktree. A plan that fails returns a *Told.
type Planner interface {
	// Own lists the directories of a checkout that code of a root may write to,
	// which each member therefore needs for itself: relative to the checkout, sorted,
	// none within another, each reached through no link. "." alone is all of it.
	// projectDir is the project's directory, relative too.
	Own(checkout, projectDir string, root project.Root) ([]string, error)
	// Parallel is how many members are worth starting at one time: more of them only
	// wait, each with files of its own. 0 is any number.
	Parallel() int
	Plan(ctx context.Context, t Target, sink Sink) (Planned, error)
	// Place names where the state of a target is, as Planned.State does, before it can be
	// planned: its Vars are not looked at. It is "" where even that can't be told yet.
	Place(ctx context.Context, t Target) (string, error)
}

// Outcome is how an apply ended.
type Outcome struct {
	// Unknown: the end of the step was not observed; it must not be repeated
	// from the same plan.
	Unknown bool
	// Moved: the target changed since the plan and nothing was applied.
	Moved   bool
	Error   string // for people; empty when applied
	Outputs map[string]Output
	// Created has, by address, the terraform.ObjectHash of the objects that the apply is known to have made.
	Created map[string]string `json:",omitempty"`
	// Progress says how far an apply with an Error got.
	Progress run.Progress `json:",omitzero"`
	// Fault is what stands behind Error and is not for people, nil for nothing.
	Fault error `json:"-"`
}

// Applier applies exactly one saved plan, or refuses. The returned error is
// reserved for "could not even try"; a failed apply is an Outcome.
type Applier interface {
	Apply(ctx context.Context, p Planned, sink Sink) (Outcome, error)
	// Recover tells how an apply that this process did not see end went:
	// found is false when none was started for the run directory. If that
	// directory is missing, the outcome is Unknown.
	Recover(ctx context.Context, p Planned) (out Outcome, found bool, err error)
	// Keeps tells that the kept state by that id is here: nothing of its member is planned
	// then before it is where it belongs.
	Keeps(id string) (bool, error)
}

// OutputReader reads the outputs that stand now. A target that was never
// applied has none: an empty map, no error.
type OutputReader interface {
	// Declared are the outputs that a root's code declares, whatever stands, and whether it
	// declares them sensitive, by the files of a checkout; projectDir is relative to it. An
	// error is code that is not understood.
	Declared(checkout, projectDir string, root project.Root) (map[string]bool, error)
	Outputs(ctx context.Context, t Target) (map[string]Output, error)
}
