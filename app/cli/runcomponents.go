package cli

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
)

// RunOfOptions are those of `chant run`.
type RunOfOptions struct {
	DeployOptions
	DeployResumeOptions

	Components string `placeholder:"NAME" help:"Instead of an Op, run this component without its dependents, or all for every enabled component."`
	GatedExit  int    `default:"3" placeholder:"CODE" help:"Exit code of a run that stops at a gate. Default: 3."`
}

func (o RunOfOptions) check() error {
	if o.GatedExit < 0 || o.GatedExit > 255 {
		return Misuse("--gated-exit %d: an exit code is 0 to 255", o.GatedExit)
	}
	return nil
}

// runStage is the stage that `chant run` reports.
const runStage = "run"

// allComponents stands for every enabled component.
const allComponents = "all"

// RunComponents runs one component, or all of them wave by wave; no wave starts after
// one in which a component failed.
func RunComponents(ctx context.Context, h *Host, o RunOfOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	if o.Components == "" {
		return Misuse("name an Op, as in chant run release, or give --components")
	}
	return refusedIsFailed(h.runComponents(ctx, o))
}

func (h *Host) runComponents(ctx context.Context, o RunOfOptions) error {
	d, err := h.openDeployment(ctx, o.DeployOptions, "HEAD", reports.Run{Stage: runStage})
	if err != nil {
		return err
	}
	defer d.remove()
	selection, err := d.selectRun(o.Components)
	if err != nil {
		return err
	}
	r, err := h.process().newRollOut(ctx, d.Deployment, o.DeployResumeOptions)
	if err == nil {
		err = r.plan(ctx, h, selection)
	}
	if err != nil {
		return err
	}
	d.warn(h)
	r.StopAfterFailure = true
	e := r.execute(ctx, h, o.DeployOptions, "run")
	e.left = r.Run.Due(selection.Order())
	err = h.finishDeploy(e)
	if exit, ok := errors.AsType[*ExitError](err); ok && e.out.Status == fanout.Gated {
		exit.Code = o.GatedExit
	}
	return err
}

// selectRun selects the components of a run.
func (d *deployment) selectRun(name string) (graph.Selection, error) {
	var enabled []string
	for _, c := range d.Components() {
		switch {
		case !c.Disabled:
			enabled = append(enabled, c.Name)
		case c.Name == name && c.Excluded == "":
			return graph.Selection{}, &repository.Refusal{Message: "component " + name + " is disabled; remove \"enabled\": false from " + c.File + " to run it"}
		}
	}
	if name != allComponents {
		// A named component runs alone. Its upstreams do not run, and their current outputs are used.
		return graph.Selection{Changed: []string{name}, Waves: [][]string{{name}}}, nil
	}
	return graph.SelectChanges(d.Components(), graph.Changes{Components: enabled})
}
