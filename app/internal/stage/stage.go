// Package stage holds what every stage needs from its host: drivers, credentials, a clock and
// the environment's lease.
package stage

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/builtin"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// CredentialKind tells the two sets of credentials apart (soundness, walls).
type CredentialKind string

// The two sets. A process that runs unapproved code never holds ForApply.
const (
	ForPlan  CredentialKind = "plan"
	ForApply CredentialKind = "apply"
)

// Credentials hands out KEY=VALUE pairs for a child. None configured means
// none: an empty list, no error.
type Credentials interface {
	For(ctx context.Context, repo engine.Repo, env string, kind CredentialKind) ([]string, error)
}

// Driver plans, applies and reads one kind of step.
type Driver interface {
	engine.Planner
	engine.Applier
	engine.OutputReader
}

// Drivers gives the driver of one repository and env: what it may write to and
// which runs exclude each other differ between them.
type Drivers interface {
	// binary is what the project's configuration names, "" for the default. kind
	// is what the driver's runs hold: those that plan and those that apply share
	// nothing that one of them writes.
	For(repo engine.Repo, env, binary string, kind CredentialKind) (Driver, error)
}

// Stage is what the planning and applying stages share.
type Stage struct {
	Drivers     Drivers
	Credentials Credentials
	// Kinds are step kinds besides the built-in ones.
	Kinds kinds.Registry
	// Dir holds worktrees and runs, one directory each, private to us.
	Dir     string
	Version string // of this program, for documents
	// DefaultEnv names the env of a repository without x-bot.
	DefaultEnv string
	Now        func() time.Time
	NewID      func() string // for runs and tokens, unique
	// Fault keeps the text of an error that is not for people where an operator
	// finds it by the reference it returns.
	Fault func(context.Context, error) (ref string)
}

// TerraformDriver returns the Terraform driver of a project. It is nil if Terraform is not installed
// and the project has no roots.
func (st *Stage) TerraformDriver(ctx context.Context, repo engine.Repo, env string, p project.Project, kind CredentialKind) (Driver, error) {
	binary := ""
	if p.Config != nil && p.Config.Terraform != nil {
		binary = p.Config.Terraform.Binary
	}
	driver, err := st.Drivers.For(repo, env, binary, kind)
	if _, missing := errors.AsType[*engine.Told](err); missing && len(p.Roots) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, &failure.Refusal{Message: st.Words(ctx, err)}
	}
	return driver, nil
}

// Registry returns every step kind.
func (st *Stage) Registry() kinds.Registry { return append(builtin.Kinds(), st.Kinds...) }

// Runtime returns what drivers run in. It is empty if Drivers provides only Terraform.
func (st *Stage) Runtime(purpose CredentialKind) kinds.Runtime {
	if host, ok := st.Drivers.(interface {
		Runtime(purpose CredentialKind) kinds.Runtime
	}); ok {
		return host.Runtime(purpose)
	}
	return kinds.Runtime{}
}

// StoredCredentials are Credentials whose apply set may be readable without minting it.
type StoredCredentials interface {
	// StoredForApply returns nothing if the set comes from a command or cannot be read.
	StoredForApply(ctx context.Context, repo engine.Repo, env string) []string
}
