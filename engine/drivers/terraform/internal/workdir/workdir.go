// Package workdir plans and applies one root. It puts the driver's other internal packages together for the
// root's directory.
package workdir

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/handover"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/hooks"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/planner"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/policy"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/remotestate"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/reuse"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/statelock"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/unpushed"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Opener opens the working directories of one driver. It is safe for concurrent use.
type Opener struct {
	Host      sandbox.Host
	Providers installer.Config
	// Planner names the kind of the default binary, such as terraform or tofu.
	Planner string
}

// Store returns this machine's unpushed states.
func (o *Opener) Store() unpushed.Store {
	return unpushed.Store{Dir: o.Host.Config.StateDir, Scope: o.Host.Config.Scope, Planner: o.Planner}
}

// Workdir is the open directory of one root, with the parts that work in it.
type Workdir struct {
	opener    *Opener
	TF        *sandbox.Runner
	Providers *installer.Installer
	Backend   *backends.Backend
	Remotes   *remotestate.Reader
	Planner   *planner.Planner
	Handover  *handover.Files

	Unit  *terragrunt.Unit // nil unless the root is a Terragrunt unit
	Reuse *reuse.Reuser    // nil unless the plan shares its refresh
	// Generated identifies the configuration that hooks wrote.
	Generated []plans.Download
}

// Open prepares a root's directory and runs its hooks. The caller must close the result.
func (o *Opener) Open(ctx context.Context, t engine.Target) (*Workdir, error) {
	return o.OpenWith(ctx, t, "")
}

// OpenWith is Open with the engine of a saved plan.
func (o *Opener) OpenWith(ctx context.Context, t engine.Target, planned string) (*Workdir, error) {
	return o.OpenFor(ctx, engine.Planned{Target: t, Engine: planned}, false, nil)
}

// OpenFor is Open for a plan that is to be made or applied. With maySpare, it does not wait for an apply that
// has the root's fixed path. sink gets the output of hooks.
func (o *Opener) OpenFor(ctx context.Context, p engine.Planned, maySpare bool, sink engine.Sink) (*Workdir, error) {
	tf, err := o.Host.Open(ctx, p.Target, p.Engine)
	if err != nil {
		return nil, err
	}
	tf.MaySpare = maySpare
	w := &Workdir{opener: o, TF: tf, Providers: installer.New(o.Providers, tf), Remotes: remotestate.NewReader(tf)}
	w.Backend = backends.New(tf, w.Providers)
	w.Planner = &planner.Planner{TF: tf, Providers: w.Providers, Backend: w.Backend, Remotes: w.Remotes}
	if err := w.generateConfig(ctx, p, sink); err != nil {
		w.Close()
		return nil, err
	}
	w.Handover = handover.New(tf, w.Providers, w.Backend, w.Unit)
	return w, nil
}

// generateConfig lets hooks and Terragrunt write their files, and then reads the root's configuration.
func (w *Workdir) generateConfig(ctx context.Context, p engine.Planned, sink engine.Sink) error {
	t := p.Target
	hasUnit := t.Stack != "" || terragrunt.IsUnit(w.TF.Base.FS(), filepath.ToSlash(w.TF.Rel))
	hasUnit = hasUnit && t.Root.File != layout.ComposeDir
	if hasUnit || t.Git != nil { // get_repo_root needs a repository
		if err := w.TF.WriteGitDir(); err != nil {
			return fmt.Errorf("preparing root %s: %w", t.Root.Name, err)
		}
	}
	generated, err := hooks.Run(ctx, w.TF, p, hasUnit, sink)
	if err != nil {
		return err
	}
	w.Generated = generated
	if hasUnit {
		w.Unit, err = terragrunt.Enter(ctx, w.TF, p.Engine != "", func() []byte { return w.Providers.LockText })
		if err != nil {
			return err
		}
		w.Backend.UnitArgs = w.Unit.BackendArgs
	}
	return w.TF.ReadConfig()
}

// Close releases the directory.
func (w *Workdir) Close() {
	w.Providers.Close()
	w.TF.Close()
}

// Locks returns the state lock of an initialised root.
func (w *Workdir) Locks() statelock.Locker { return statelock.Locker{TF: w.TF, Backend: w.Backend} }

// Guard returns the checks for unpushed states of an initialised root.
func (w *Workdir) Guard() unpushed.Guard {
	return unpushed.Guard{Store: w.store(), TF: w.TF, Backend: w.Backend}
}

// store returns this machine's unpushed states, with advice that names the root's own binary.
func (w *Workdir) store() unpushed.Store {
	store := w.opener.Store()
	store.Planner = w.TF.Planner
	return store
}

func (w *Workdir) checker() policy.Checker {
	return policy.Checker{Config: w.TF.Config, Target: w.TF.Target, Secrets: w.TF.Secrets}
}
