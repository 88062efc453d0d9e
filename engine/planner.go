package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// Target is everything that a driver needs to plan or apply one step.
type Target struct {
	Member string `json:"member"` // the step's name in the plan; for a root, the root's name
	// Kind is the step's kind, and Input its fields with references resolved.
	Kind  string                  `json:"kind,omitempty"`
	Input map[string]digest.Value `json:"-"`
	// Env and Project name the step's environment and workspace project, for the commands that messages suggest.
	// Project is "" for the top directory.
	Env     string `json:"-"`
	Project string `json:"-"`
	// Instance names the pull request environment to deploy a separate copy for, or is empty.
	Instance string `json:"instance,omitempty"`
	// Root as declared; Root.Dir is relative to ProjectDir.
	Root       project.Root `json:"root"`
	ProjectDir string       `json:"projectDir"` // absolute directory of the project in the worktree
	Worktree   string       `json:"worktree"`   // absolute checkout root, the widest directory code may read
	// Base is a shared checkout that the sandbox mounts read-only at Worktree. The worktree then has only the writable
	// directories in Own, which come from Planner.Own. Without a Base, the worktree has every file.
	Base string   `json:"base"`
	Own  []string `json:"own"`
	// Vars are the step's variables with every reference resolved.
	Vars map[string]digest.Value `json:"vars"`
	// Secrets are the sensitive outputs of other steps among the values of Vars. Terraform sees them as plain values,
	// so the driver hides whatever may derive from them in the plan, and masks them in all logs.
	Secrets []digest.Value `json:"-"`
	// Inflow describes the outputs that a root receives, so that its plan hides only what may derive from a secret. If
	// it is nil, any value may derive from Secrets.
	Inflow *Inflow `json:"-"`
	// CompareKey is the key for hashing hidden values, so that two plans can be compared without them. It may be empty.
	CompareKey terraform.Key `json:"-"`
	// Repeats are the [Output.Repeats] of the outputs among the values of Vars: secret strings that they contain. A plan
	// hides only that text.
	Repeats []digest.Value `json:"-"`
	// Credentials are KEY=VALUE pairs of exactly one set, plan or apply, never
	// both.
	Credentials []string `json:"credentials"`
	// RunDir is a private directory of this run and member outside the
	// worktree; saved plans and status files live there.
	RunDir string `json:"runDir"`
	// Apart lists the declared roots whose states a pull request environment must not touch. If it is set, the driver
	// refuses any state that it cannot prove to belong only to Root.Workspace, before reading or writing it.
	Apart []project.Root `json:"-"`
	// Made is called once Terraform has saved the plan, before the driver parses it. It may be nil and must not block.
	Made func() `json:"-"`
	// Destroy plans to destroy everything in the state.
	Destroy bool `json:"-"`
	// Replace has the addresses to replace even if they have not changed.
	Replace []string `json:"-"`
	// Ready is called just before the apply's process starts, which may be long after Apply was called. If it fails,
	// nothing starts and Apply returns its error. It may be nil.
	Ready func() error `json:"-"`
	// UnpushedStates is notified if the backend rejects the new state. It may be nil.
	UnpushedStates UnpushedStates `json:"-"`
	// PlanOnly says that the plan will not be applied, so its files need not be saved.
	PlanOnly bool `json:"-"`
	// DifferingVars names the variables whose TF_VAR_ value in the apply credentials is
	// not the one in the plan credentials.
	DifferingVars []string `json:"-"`
	// OtherIdentity says that the apply may have other credentials than the plan.
	OtherIdentity bool `json:"-"`
	// SameIdentityIn lists the clouds (aws, azure, google) in which the plan and the apply log in as one identity, despite
	// OtherIdentity.
	SameIdentityIn []string `json:"-"`
	// Accept checks the new plan that Apply makes if the saved one contains the plan credentials. If it fails, nothing
	// is applied and Apply returns its error. If Accept is nil, the two plans must have the same digest.
	Accept func(Planned) error `json:"-"`
	// Upstream has the outputs of the Terragrunt units that this one depends on, by
	// directory in the checkout. Terragrunt reads those of any other unit by itself.
	Upstream map[string]map[string]Output `json:"-"`
	// Overlays replace outputs of the remote states that the root reads. Such a plan is not saved.
	Overlays []Overlay `json:"-"`
	// PlainUnit reports that a Terragrunt unit has no hooks, extra arguments or errors block, so its plan needs no second
	// run of Terragrunt.
	PlainUnit bool `json:"-"`
	// SelectsWorkspace says that a unit's hooks may select a workspace.
	SelectsWorkspace bool `json:"selectsWorkspace,omitempty"`
	// RemoteUnit is set for a Terragrunt unit whose module is not in the checkout.
	RemoteUnit *RemoteUnit `json:"-"`
	// Stack is the directory, in the checkout, of the Terragrunt stack that generates the root.
	Stack string `json:"-"`
	// CheckoutName is the name that the checkout's directory must have, if the root's code reads that name. Worktree then
	// ends with it.
	CheckoutName string `json:"-"`
	// Git is what git commands must report, if the root's code runs git. Base must then be empty.
	Git *Git `json:"-"`
	// Pinned is set if a Terragrunt unit takes its module from an earlier commit of the repository.
	Pinned *Pinned `json:"-"`
	// ListWorkspaces makes Inspect list the workspaces of the root's backend.
	ListWorkspaces bool `json:"-"`
	// Checks are the policies to run on a plan with changes. Each adds at least one finding to its details.
	Checks []Check `json:"-"`
	// Earlier has the deployed versions of a step that is not a Terraform root, oldest first: the last applied version,
	// and then each version whose apply has started since. It is set only for planning.
	Earlier []EarlierStep `json:"-"`
	// Claimed maps the ID of each resource that another step declares to that step's name. It is slow, so a plan calls it
	// only before it deletes something. It may be nil.
	Claimed func(context.Context) (map[string]string, error) `json:"-"`
	// Followed reports that another environment lists this one in its "after" setting, and so applies later.
	Followed bool `json:"-"`
	// Reuse lets a plan use the results of earlier plans. It is nil for a plan that shares nothing with others.
	Reuse *Reuse `json:"-"`
}

// EarlierStep is a step with the fields and files of an earlier commit, and with today's credentials.
type EarlierStep struct {
	Target

	Commit string
	// Unfinished says that this version's apply started and did not succeed, so any part of it may be deployed.
	Unfinished bool
	// Same says that this version has the same fields and files as the step that is being planned.
	Same bool
}

// Check is a policy with its files.
type Check struct {
	project.Rule

	// Dir has the policy's files, unless Err is set.
	Dir string
	Err error
	// Replaced reports that the planned pull request changes the policy, so that a broken one can be repaired.
	Replaced bool
}

// Git is what git commands report in a root's checkout. Remote has no credentials.
type Git struct{ Remote, Branch, Commit string }

// Pinned is an earlier commit, and a directory with a git pack of its objects.
type Pinned struct{ Commit, Pack string }

// RemoteUnit describes what Terragrunt downloads for a unit.
type RemoteUnit struct {
	Source    string
	Generated []string // the files that it writes into the download
}

// Planned is the saved plan of one step.
type Planned struct {
	Target Target `json:"target"`
	// Part is the step's part of the change set. It is not stored here, because the change set is stored as a whole.
	Part changeset.Part `json:"-"`
	// NoChanges says that the tool itself found nothing to apply, as Terraform does with detailed exit code 0.
	NoChanges bool `json:"noChanges"`
	// File is the saved plan outside the worktree and Hash its SHA-256 in hex;
	// an applier refuses a file whose hash differs.
	File string             `json:"file"`
	Hash string             `json:"hash"`
	Code terraform.RunsCode `json:"code"`
	// Moves has the dot paths of the outputs, or parts of outputs, that the apply will change. It is not stored,
	// because only planning uses it.
	Moves []string `json:"-"`
	// Outputs has the new values of the changed outputs that are known and hold no secret. The value of a
	// removed one is absent.
	Outputs map[string]Output `json:"-"`
	// Engine is the tool and its version, "terraform 1.11.4"; part of the
	// member's source.
	Engine string `json:"engine"`
	// State identifies the location of the state, and is equal for two plans that share one. For a target with Apart,
	// it is the full location.
	State string `json:"-"`
	// Warnings are for the reviewer, with secrets masked. No digest includes them.
	Warnings []string `json:"warnings,omitempty"`
	// Details are what a reviewer approves besides resource changes.
	Details terraform.Details `json:"details,omitzero"`
	// Evidence has what an approval must cover and the change set does not show. It is nil if there is nothing like that.
	Evidence *terraform.Evidence `json:"evidence,omitempty"`
	// Stored describes the step's Terraform state. It is nil for a step without a state.
	Stored *terraform.Stored `json:"stored,omitempty"`
	// ChangedInputs are the changed files whose code owners must approve. The planning stage sets them, not the driver.
	ChangedInputs []string `json:"changedInputs,omitempty"`
	// Unhidden has the Part and the Evidence from before copies of sensitive values were hidden, or is nil if there
	// were none. It is for comparing with older approvals, and must never be stored or shown.
	Unhidden *Planned `json:"-"`
	// Reused reports that this is the cached result of an earlier plan, after Reuse.Mask. It has no File.
	Reused bool `json:"-"`
}

// Deny adds a denial by one of chant's built-in checks. It takes count approvers of the environment to waive it.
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

// Output is the current value of one output.
type Output struct {
	Value     digest.Value
	Sensitive bool
	// Type is the value's Terraform type, if it is known.
	Type digest.Value `json:"-"`
	// Repeats is an array of the sensitive strings from the root's state that the output contains although it is not marked
	// sensitive. It may be absent.
	Repeats digest.Value `json:"-"`
	// StandIns are the made-up parts of a value that is not known yet.
	StandIns standin.Set `json:"-"`
}

// Sink receives progress lines while a step runs, scrubbed of secrets.
type Sink func(line string)

// Told is an error whose text may be shown to users, such as a Terraform error or a mistake in the declaration. Any
// other error from a driver is internal. Its text may contain local paths, so it belongs only in the log.
type Told struct{ Err error } //nolint:errname // reads as what it is

func (e *Told) Error() string { return e.Err.Error() }
func (e *Told) Unwrap() error { return e.Err }

// Tell marks an error as safe to show to users.
func Tell(err error) error { return &Told{Err: err} }

// Planner makes a plan and saves it. It changes nothing outside RunDir and the
// worktree. A plan that fails returns a *Told.
type Planner interface {
	// Own lists the directories that a root's code may write to, so that each root can get its own copy. The list is
	// sorted, no entry contains another, and none is reached through a symbolic link. The entries and projectDir are
	// relative to the checkout, so "." is the whole checkout.
	Own(checkout, projectDir string, root project.Root) ([]string, error)
	// Parallel is how many plans are worth starting at once. More would only wait, each with its own copy of the
	// files. 0 means no limit.
	Parallel() int
	Plan(ctx context.Context, t Target, sink Sink) (Planned, error)
	// Place returns Planned.State, the location of the state, for a target whose inputs have no values yet. It is "" if the
	// location depends on them.
	Place(ctx context.Context, t Target) (string, error)
}

// Outcome is how an apply ended.
type Outcome struct {
	// Unknown says that the result of the apply was not observed. The same plan must not be applied again.
	Unknown bool
	// Moved says that the target has changed since the plan, so nothing was applied.
	Moved   bool
	Error   string // for users; empty after a success
	Outputs map[string]Output
	// Created has, by address, the terraform.ObjectHash of the objects that the apply is known to have made.
	Created map[string]string `json:",omitempty"`
	// Progress says how far an apply with an Error got.
	Progress run.Progress `json:",omitzero"`
	// Fault is the internal cause of Error, for the log. It may be nil.
	Fault error `json:"-"`
}

// Applier applies exactly one saved plan, or refuses to. An error means that the apply could not start. A failed apply
// is reported in the Outcome.
type Applier interface {
	Apply(ctx context.Context, p Planned, sink Sink) (Outcome, error)
	// Recover returns the outcome of an apply that an earlier process started. found is false if none was started in
	// the run directory. If that directory is missing, the outcome is Unknown.
	Recover(ctx context.Context, p Planned) (out Outcome, found bool, err error)
	// Keeps reports whether this machine has the file of the UnpushedState with this ID. If so, the driver does not
	// plan the state's root until the backend has that state.
	Keeps(id string) (bool, error)
}

// OutputReader reads a step's current outputs. For a target that was never applied, it returns an empty map and no
// error.
type OutputReader interface {
	// Declared returns the outputs that a root's code declares, and whether each is sensitive. It reads only files, and
	// fails if it cannot parse them. projectDir is relative to the checkout.
	Declared(checkout, projectDir string, root project.Root) (map[string]bool, error)
	Outputs(ctx context.Context, t Target) (map[string]Output, error)
}
