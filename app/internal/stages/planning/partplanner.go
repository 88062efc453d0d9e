package planning

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/graph"
)

// ErrOtherBasis means that this worker's version, policies or selection differ from those of the worker that divided
// the plan.
var ErrOtherBasis = errors.New("the version, the rules or the selection differ from those of the whole plan")

// PartPlanner plans parts of a pull request's plan for another worker, one at a time.
type PartPlanner struct {
	session   *Session
	outputs   *Outputs
	selection graph.Selection
	release   func()
}

// OpenParts checks out a pull request. The result can plan like, and other parts with the same Basis. Call Close before
// removing in.Dir.
func OpenParts(ctx context.Context, st *stage.Stage, in PullInput, like Part) (*PartPlanner, error) {
	in.BaseTip = like.BaseTip
	in.Env = like.Env
	in.Project = like.Project
	in.RootOnly = true
	mergeBase, err := in.Client.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, err
	}
	commit, _, _, err := in.Client.Clone.DraftMerge(ctx, in.BaseTip, in.Head) // the worker that divided the plan has checked for conflicts
	if err != nil {
		return nil, err
	}
	trust, err := in.trust(ctx, commit)
	if err != nil {
		return nil, err
	}
	checkout, release, err := repository.Borrow(ctx, in.Client, commit, filepath.Join(in.Dir, "tree"))
	if err != nil {
		return nil, err
	}
	parts := &PartPlanner{release: release}
	err = ErrOtherBasis
	if all := in.wanted(trust.Declaration.EnvsOf(in.BaseBranch, st.DefaultEnv), checkout.Workspace.Projects); len(all) == 1 {
		err = parts.open(ctx, st, in, guards.PolicyOf(trust.Declaration, all[0].env), checkout, all[0], mergeBase)
	}
	if err == nil && parts.planner().basis(parts.selection) != like.Basis {
		err = ErrOtherBasis
	}
	if err != nil {
		release()
		return nil, err
	}
	return parts, nil
}

func (pp *PartPlanner) open(ctx context.Context, st *stage.Stage, in PullInput, p guards.Policy, checkout *repository.Checkout, at envProject, mergeBase string) error {
	p, err := in.inForce(ctx, p, at.project.ProjectName)
	if err != nil {
		return err
	}
	s, err := NewSession(ctx, st, in.planInput(p, checkout, at.project, mergeBase), nil)
	if err != nil {
		return err
	}
	pp.selection, _, err = s.in.selector().Select(ctx)
	if err != nil {
		return err
	}
	pp.session, err = s.Open(ctx, stage.ForPlan)
	if err != nil {
		return err
	}
	pp.outputs = pp.session.Outputs()
	pp.selection.Waves = selecting.FilterWaves(pp.selection.Waves, pp.planner().planned)
	return nil
}

func (pp *PartPlanner) planner() *planner {
	return &planner{Session: pp.session, outputs: pp.outputs, alone: map[stepref.ID]*member{}}
}

// Plan returns a part's result for Workers. After an error, plan no further part.
func (pp *PartPlanner) Plan(ctx context.Context, part Part) ([]byte, error) {
	p := pp.planner()
	selection := pp.selection
	started := pp.session.Now()
	selection.Waves = selecting.FilterWaves(selection.Waves, func(name string) bool { return slices.Contains(part.Components, name) })
	groups, members, err := p.planSelection(runctl.WithReuse(ctx, part.Reuse), selection)
	if err != nil {
		return nil, err
	}
	return p.encodePart(plannedPart{groups, members}, started)
}

// Close releases the checkout.
func (pp *PartPlanner) Close() { pp.release() }
