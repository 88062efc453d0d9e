package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/plans/lifecycle"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// LifecyclePlanOptions are those of `chant lifecycle plan`.
type LifecyclePlanOptions struct {
	Env  string     `arg:"" help:"Environment."`
	JSON bool       `name:"json" help:"Print the plan as JSON."`
	Run  RunOptions `embed:""`
}

// LifecyclePlan plans the committed steps other than Terraform roots, and changes nothing.
func LifecyclePlan(ctx context.Context, h *Host, o LifecyclePlanOptions) error {
	set, err := h.planStacks(ctx, o)
	if err != nil {
		return refusedIsFailed(err)
	}
	for _, w := range slices.Concat(set.Warnings, report.Problems(set.Details())) {
		h.warnf("%s", w)
	}
	for _, m := range set.Document.Members {
		if m.Error != "" {
			err = errors.Join(err, fmt.Errorf("%s: %s", m.Member, m.Error))
		}
	}
	plan := lifecycle.Of(o.Env, set.Document)
	switch {
	case err != nil: // a partial plan would read as complete
		return err
	case o.JSON:
		return h.json(plan)
	}
	for _, m := range set.Document.Members {
		for _, e := range set.Document.EntriesOf(m.Member) {
			if changes.Changing(e) {
				h.sayf("%s: %s", m.Member, changes.Title(e))
			}
		}
		for _, hole := range m.Holes {
			h.sayf("%s: ? %s: %s", m.Member, hole.Address, hole.Reason)
		}
	}
	n := changes.Count(set.Document)
	h.sayf("planned: %d to create, %d to update, %d to replace, %d to destroy in %s", n.Create, n.Update, n.Replace, n.Delete, o.Env)
	return nil
}

func (h *Host) planStacks(ctx context.Context, o LifecyclePlanOptions) (*planning.PlanSet, error) {
	c, err := h.open(ctx, "")
	if err != nil {
		return nil, err
	}
	commit, err := c.resolve(ctx, "HEAD")
	if err != nil {
		return nil, err
	}
	t, err := h.deployTarget(ctx, c, DeployOptions{Env: o.Env}, commit)
	if err != nil {
		return nil, err
	}
	policy, err := gating.ManualPolicy(t.declaration, t.env)
	if err != nil {
		return nil, err
	}
	st, _, err := h.stage(ctx, c, o.Run, t.env)
	if err != nil {
		return nil, err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	h.progress("planning commit " + project.Short(commit) + ", without Terraform roots and uncommitted changes")
	session, err := planning.SessionAt(ctx, (*stage.Stage)(st), commit, t.member, "tree", planning.PlanInput{
		Site: c.site, Env: policy.Env, Envs: policy.Envs, Head: commit, RunDir: dir, Progress: h.progress,
	})
	if err != nil {
		return nil, err
	}
	return session.PlanStacks(ctx)
}
