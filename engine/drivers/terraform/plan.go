package terraform

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/workdir"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/policy"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/review"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// ErrExcluded is returned for a unit that Terragrunt refuses to run.
var ErrExcluded = terragrunt.ErrExcluded

// TextPlan is a saved plan that can be rendered as text after its checkout is gone.
type TextPlan = workdir.TextPlan

// TextPlanFunc receives a plan that has changes, and its JSON form. It must not block.
type TextPlanFunc = workdir.TextPlanFunc

// WithTextPlans returns a context under which Plan and PlanGroup call f.
func WithTextPlans(ctx context.Context, f TextPlanFunc) context.Context {
	return workdir.WithTextPlans(ctx, f)
}

// Plan runs init, plan and show. The saved plan is first copied to where the root's code cannot change it, so
// the plan that is shown is the one that is hashed.
func (d *Driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	if err := review.CheckStandInsEnter(t); err != nil {
		return engine.Planned{}, err
	}
	t.PlanOnly = t.PlanOnly || len(t.Overlays) > 0
	p, err := d.planIn(ctx, t, t.PlanOnly, sink)
	if errors.Is(err, sandbox.ErrShowsPath) {
		return d.planIn(ctx, t, false, sink)
	}
	return p, err
}

// planIn is Plan. With maySpare, it uses a second working path instead of waiting for an apply that holds the root's
// usual one.
func (d *Driver) planIn(ctx context.Context, t engine.Target, maySpare bool, sink engine.Sink) (engine.Planned, error) {
	w, err := d.opener.OpenFor(ctx, engine.Planned{Target: t}, maySpare, sink)
	if err != nil {
		return engine.Planned{}, err
	}
	defer w.Close()
	return w.Plan(ctx, t, sink)
}

// RunChecks runs the policies of a step that is not a Terraform root, in the sandbox that a root's would have.
// They must all read its change-set part.
func (c Config) RunChecks(ctx context.Context, t engine.Target, p *engine.Planned, sink engine.Sink) error {
	t.Root.Name = t.Member
	cfg := c.sandbox()
	return policy.Checker{Config: cfg, Target: t, Secrets: sandbox.NewSecretSet(cfg, t)}.Run(ctx, p, digest.Value{}, sink)
}
