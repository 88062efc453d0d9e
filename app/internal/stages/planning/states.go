package planning

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/engine"
)

// hasStateNotices reports whether the set gets notices about states. It does in the plan of a pull request, and in the
// first plan of an apply.
func (in PlanInput) hasStateNotices() bool { return in.scope.History.TracksStates() && in.Only == nil }

// inspect reads the state of a root of this environment. Stored is nil if that is not possible.
func (p *planner) inspect(ctx context.Context, root string) engine.Planned {
	found, _ := p.readStored(ctx, root, false)
	return found
}

func (p *planner) readStored(ctx context.Context, root string, listWorkspaces bool) (found engine.Planned, err error) {
	ref, err := p.Root(root)
	if err := cmp.Or(err, p.in.Open.Of(root)); err != nil || p.driver == nil {
		return found, err
	}
	p.in.trees.remove(root) // a failed plan may have changed its files
	defer p.in.trees.remove(root)
	_, target, done, err := p.bind(ctx, ref, nil)
	defer done()
	if err != nil {
		return found, err
	}
	target.Upstream = p.outputs.ofUnitDependencies(ctx, root)
	target.ListWorkspaces = listWorkspaces
	err = runctl.Read(ctx, func(ctx context.Context) (err error) {
		found, err = p.driver.Inspect(ctx, target)
		return err
	})
	return found, err
}

// checkGuess refuses to create resources in an empty state whose location chant init has only guessed. A root that
// existed before its declaration probably has them in another state.
func (p *planner) checkGuess(ctx context.Context, target engine.Target, planned engine.Planned) error {
	fillsEmptyState := planned.Stored != nil && planned.Stored.Empty && !planned.NoChanges
	if !fillsEmptyState || target.Destroy || p.in.instance != nil {
		return nil
	}
	problem, err := statecheck.UnconfirmedGuess(ctx, p.Scope, target.Root)
	if problem != "" {
		return repository.Refusef("%s", problem)
	}
	return err
}

// checkStates fails the members that would damage another root's state. It returns what reviewers must
// know about resources that are destroyed or left behind, and about states that are unexpectedly empty.
func (p *planner) checkStates(ctx context.Context, members []*member) ([]string, error) {
	if !p.Scope.History.TracksStates() {
		return nil, nil
	}
	var notices []string
	if p.in.hasStateNotices() {
		notices = slices.Concat(p.Left.Notices, p.stepNotices(ctx, members))
	}
	plans := checkedPlans{planner: p, members: map[string]*member{}}
	in := statecheck.Input{Scope: p.Scope, Planner: plans, Partial: p.in.Only != nil, Parallel: p.Parallel()}
	for _, m := range members {
		if m.planned.Error != "" || m.Step().RootOf() == "" || p.in.busy[m.name].Busy() {
			continue
		}
		plans.members[m.name] = m
		in.Roots = append(in.Roots, &statecheck.Root{Name: m.name, Plan: &m.planned.Planned, Elsewhere: m.elsewhere})
	}
	ofRoots, err := statecheck.Check(ctx, in)
	return append(notices, ofRoots...), err
}

// checkedPlans implements statecheck.Planner.
type checkedPlans struct {
	planner *planner
	members map[string]*member
}

// Inspect implements statecheck.Planner.
func (c checkedPlans) Inspect(ctx context.Context, root string) engine.Planned {
	return c.planner.inspect(ctx, root)
}

// InspectAt implements statecheck.Planner.
func (c checkedPlans) InspectAt(ctx context.Context, old *scoping.Scope, root string) (engine.Planned, error) {
	session, err := c.planner.earlier(old).Open(ctx, stage.ForPlan)
	if err != nil {
		return engine.Planned{}, err
	}
	reader := &planner{Session: session, outputs: session.Outputs()}
	return reader.inspect(ctx, root), nil
}

// Fail implements statecheck.Planner.
func (c checkedPlans) Fail(ctx context.Context, root string, err error) {
	m := c.members[root]
	m.planned.Planned = engine.Planned{}
	c.planner.fail(ctx, m, err)
}

// Deny implements statecheck.Planner. The objection needs as many waivers as the environment needs approvals.
func (c checkedPlans) Deny(root, check, message string) {
	waivers := max(1, c.planner.in.Env.MinApprovals)
	c.members[root].planned.Planned.Deny(check, waivers, findingText(message))
}

// RequireApproval implements statecheck.Planner.
func (c checkedPlans) RequireApproval(root, check string) error {
	m := c.members[root]
	if m.part.Member.PlanDigest == nil {
		return nil
	}
	return m.bindTo(check, "")
}

// DestroyNothing implements statecheck.Planner.
func (c checkedPlans) DestroyNothing(root string) error {
	return c.planner.destroyNothing(c.members[root])
}

// CannotDestroy implements statecheck.Planner.
func (c checkedPlans) CannotDestroy(ctx context.Context, root string, cause error) error {
	return c.planner.cannotDestroy(ctx, root, cause)
}
