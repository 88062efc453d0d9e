package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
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
	c, err := h.open(ctx, "")
	if err != nil {
		return err
	}
	commit, err := c.resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	t, err := h.deployTarget(ctx, c, DeployOptions{Env: o.Env}, commit)
	if err != nil {
		return refusedIsFailed(err)
	}
	st, _, err := h.stage(ctx, c, o.Run, t.env)
	if err != nil {
		return err
	}
	h.out().progress("planning commit " + project.Short(commit) + ", without Terraform roots and uncommitted changes")
	set, err := planStacks(ctx, st, c, commit, t, h.out().progress)
	if set != nil {
		for _, w := range slices.Concat(set.Warnings, report.Problems(set.Details())) {
			h.out().warnf("%s", w)
		}
	}
	switch {
	case err != nil:
		return refusedIsFailed(err)
	case o.JSON:
		return h.out().json(lifecycle.Of(o.Env, set.Document))
	}
	for _, line := range changeLines(set.Document, o.Env) {
		h.out().sayf("%s", line)
	}
	return nil
}

// changeLines lists a document's changes and the parts that cannot be planned yet, and then counts them.
func changeLines(doc *changeset.Document, env string) (lines []string) {
	for _, m := range doc.Members {
		for _, e := range doc.EntriesOf(m.Member) {
			if changes.Changing(e) {
				lines = append(lines, m.Member+": "+changes.Title(e))
			}
		}
		for _, hole := range m.Holes {
			lines = append(lines, fmt.Sprintf("%s: ? %s: %s", m.Member, hole.Address, hole.Reason))
		}
	}
	n := changes.Count(doc)
	return append(lines, fmt.Sprintf("planned: %d to create, %d to update, %d to replace, %d to destroy in %s", n.Create, n.Update, n.Replace, n.Delete, env))
}

// planStacks plans the target's steps other than roots. If one fails, it returns the set and an
// error, since a partial plan would read as complete.
func planStacks(ctx context.Context, st *stage.Stage, c *checkout, commit string, t target, progress func(string)) (*planning.PlanSet, error) {
	policy, err := guards.ManualPolicy(t.declaration, t.env)
	if err != nil {
		return nil, err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return nil, err
	}
	defer remove()
	session, err := planning.SessionAt(ctx, st, commit, t.projectName, "tree", planning.PlanInput{
		Client: c.client, Env: policy.Env, Envs: policy.Envs, Base: commit, Head: commit, RunDir: dir, Progress: progress,
	})
	if err != nil {
		return nil, err
	}
	set, err := session.PlanStacks(ctx)
	if err != nil {
		return nil, err
	}
	var failed []string
	for _, m := range set.Document.Members {
		if m.Error != "" {
			failed = append(failed, m.Member+": "+m.Error)
		}
	}
	if len(failed) > 0 {
		return set, repository.Refusef("%s", strings.Join(failed, "\n"))
	}
	return set, nil
}
