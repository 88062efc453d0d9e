// Package stage holds what every stage needs from its host: drivers, credentials, a clock and
// the environment's lease.
package stage

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// CredentialKind distinguishes plan credentials from apply credentials.
type CredentialKind string

// The two sets. A process that runs unapproved code never holds ForApply.
const (
	ForPlan  CredentialKind = "plan"
	ForApply CredentialKind = "apply"
)

// Drivers provides a driver per repository and environment, each with its own writable paths and
// locks.
type Drivers interface {
	// binary is the project's setting, or "". Drivers of different kinds share no writable files.
	For(repo engine.Repo, env, binary string, kind CredentialKind) (engine.Driver, error)
	// Runtime returns the sandbox and the workers for the other kinds of steps.
	Runtime(purpose CredentialKind) kinds.Runtime
	// Machine identifies where the drivers run.
	Machine() (Machine, error)
}

// Stage is what the planning and applying stages share.
type Stage struct {
	Drivers     Drivers
	Credentials Credentials
	// Kinds are the step kinds. The host sets them, so that no stage links a cloud SDK.
	Kinds kinds.Registry
	// Dir is the private directory of worktrees and runs.
	Dir     string
	Version string // of this program, for documents
	// DefaultEnv names the env of a repository without x-bot.
	DefaultEnv string
	Now        func() time.Time
	NewID      func() string // for runs and tokens, unique
	// Fault logs an internal error and returns a reference to it.
	Fault func(context.Context, error) (ref string)
	// CompareKey returns the key by which a repository's hidden values are compared. It may be nil, and the key empty.
	CompareKey func(engine.Repo) []byte
	// ShowGroup receives the generated root of each planned group. It may be nil.
	ShowGroup func(projectDir, group, text string)
}

// TerraformDriver returns the Terraform driver of a project. It is nil if Terraform is not installed
// and the project has no roots.
func (st *Stage) TerraformDriver(ctx context.Context, repo engine.Repo, env string, p project.Project, kind CredentialKind) (engine.Driver, error) {
	binary := ""
	if p.Config != nil && p.Config.Terraform != nil {
		binary = p.Config.Terraform.Binary
	}
	driver, err := st.Drivers.For(repo, env, binary, kind)
	if _, missing := errors.AsType[*engine.Told](err); missing && len(p.Roots) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, &repository.Refusal{Message: st.Words(ctx, err)}
	}
	return driver, nil
}
