// Package kinds defines what a step kind provides to the planner and the executor.
// Package builtin lists the kinds that ship, and package kindtest is their conformance suite.
package kinds

import (
	"context"
	"io/fs"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// Kind is one value of a step's "kind" field.
type Kind struct {
	Name string
	// Planner and Lexicon label the kind's members in a change set.
	Planner, Lexicon string
	// Inputs lists the files and directories that a step reads, relative to the repository.
	// A change to one selects the step and changes its source hash. A step with no inputs
	// is not planned. Fields of input that wait for an upstream output are absent. While any
	// do, only an error that wraps errors.ErrUnsupported counts.
	Inputs func(repo fs.FS, projectDir string, input map[string]digest.Value) ([]string, error)
	// Links returns what a step exports and imports by name. It may be nil, and leaves errors to Inputs.
	Links func(repo fs.FS, projectDir, member string, input map[string]digest.Value) Links
	// Instances reports that the driver honours Target.Instance and Target.Destroy, which
	// pull request environments need.
	Instances bool
	// AlsoDeployedBy names the other kinds whose steps can declare this one's resources; see Resource.Alias.
	AlsoDeployedBy []string
	// OwnVariables name credential files that allow writes even when used for planning, such as KUBECONFIG. Until a
	// plan is approved, no step of another kind gets them.
	OwnVariables []string
	// Open returns a driver. It is called only when a step of the kind is planned or applied.
	Open func(Runtime) (Driver, error)
}

// Runtime is what the server or the command line gives a driver.
type Runtime struct {
	Sandbox exec.Wall
	Pool    *exec.Pool
	// Env holds the proxy and CA settings for child processes, and no credentials.
	Env []string
	// Private lists paths that child processes must not read.
	Private []string
	// Writable lists the directories that the operator opens to a repository's approved code.
	Writable []string
	// WithPrograms adds the operator's programs to an environment's PATH, and returns their files. It may be nil.
	WithPrograms func(env []string) (_, readable []string)
	// RunChecks adds the findings of t.Checks to a plan. Planning calls it, so drivers need not. It may be nil.
	RunChecks func(ctx context.Context, t engine.Target, p *engine.Planned, sink engine.Sink) error
	// Terraform drives the project's roots. It may be nil if there are none.
	Terraform Driver
}

// Driver plans and applies the steps of one kind. Its methods are called concurrently.
// An error that users should read is an *engine.Told.
type Driver interface {
	// Plan changes nothing, and saves in t.RunDir everything that Apply needs. Planned.Engine
	// names the destination, such as the cluster, and becomes part of the source hash.
	// Planned.State is equal for two steps that would overwrite each other.
	Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error)
	// Apply applies the saved plan at most once. If the target no longer matches the plan, it
	// applies nothing and reports Moved. p has been through JSON, and p.Target has no Input.
	// When ctx is cancelled, it stops at the next safe point and reports a failure.
	Apply(ctx context.Context, p engine.Planned, sink engine.Sink) (engine.Outcome, error)
	// Recover returns the outcome of an Apply that a crash interrupted. found is false if
	// it never started.
	Recover(ctx context.Context, p engine.Planned) (out engine.Outcome, found bool, err error)
	// Outputs returns the current outputs, or none if the step was never applied. Fields of
	// t.Input whose upstream output has no value are absent.
	Outputs(ctx context.Context, t engine.Target) (map[string]engine.Output, error)
}
