package planning

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/lists"
)

// Incremental plans each step when a deployment reaches it. Its upstreams have applied by then, so a missing input is
// an error.
type Incremental struct {
	session *Session
	outputs *Outputs
	states  statecheck.Owners
}

// Incremental returns a planner of single steps. The session must be open for planning.
func (s *Session) Incremental(outputs *Outputs) *Incremental {
	return &Incremental{session: s, outputs: outputs}
}

// planner returns a planner that saves plans in a new directory, because a deployment may apply one root twice.
func (inc *Incremental) planner() *planner {
	s := *inc.session
	s.in.RunDir = filepath.Join(s.in.RunDir, "steps", s.NewID())
	return &planner{Session: &s, outputs: inc.outputs}
}

// Step plans one step.
func (inc *Incremental) Step(ctx context.Context, ref stepref.Ref) (*PlanSet, error) {
	p := inc.planner()
	m := newMember(ref)
	if err := inc.plan(ctx, p, m); err != nil {
		return nil, err
	}
	return p.compose([]*member{m})
}

func (inc *Incremental) plan(ctx context.Context, p *planner, m *member) error {
	p.Progress("planning " + m.name)
	if err := p.planStep(ctx, m); err != nil {
		return err
	}
	var missing []string
	for _, read := range m.planned.Unknown {
		missing = append(missing, read.String())
	}
	if len(missing) > 0 {
		return repository.Refusef("%s:%d: %s has no value for %s; deploy its source first, or correct the name", m.Step().File, m.planned.Unknown[0].Line, m.name, strings.Join(missing, ", "))
	}
	return cmp.Or(inc.accept(m), p.addChangedInputs(ctx, []*member{m}))
}

// accept prints a plan's warnings, and refuses it if another member has the same state. Rollbacks and destroys are
// exempt, because they use an existing state on purpose.
func (inc *Incremental) accept(m *member) error {
	inc.session.AddVarying(m.name, m.planned)
	for _, w := range m.planned.details().Problems() {
		inc.session.Progress("warning: " + m.name + ": " + w)
	}
	in := inc.session.in
	if m.IsRollback() || in.destroysInstance() {
		return nil
	}
	switch other := inc.states.Claim(m.name, m.planned.Planned.State); {
	case other == "":
		return nil
	case in.instance != nil:
		return repository.Refusef("roots %s and %s share one state in workspace %s; give each a state of its own (workspace_dir of a local backend, key of s3)", other, m.name, in.Env.Name)
	default:
		return statecheck.SharedStateError(other, m.name)
	}
}

func (inc *Incremental) members(components []string) []*member {
	var all []*member
	for _, name := range components {
		for _, ref := range stepref.Members(inc.session.components[name]) {
			all = append(all, newMember(ref))
		}
	}
	return all
}

// CheckStates refuses two roots with one state before any of the components runs. A location
// that is not known yet is checked when its root is planned.
func (inc *Incremental) CheckStates(ctx context.Context, components []string) error {
	seen := map[string]bool{"": true}
	scope := inc.session.Scope
	for _, m := range inc.members(components) {
		for _, twin := range scope.SameStateAs(m.name) {
			if inc.session.in.instance == nil { // not in a pull request environment, which omits the twin
				components = lists.Union(components, []string{scope.Claims[twin]})
			}
		}
	}
	roots := slices.DeleteFunc(inc.members(components), func(m *member) bool {
		defer func() { seen[m.Step().RootOf()] = true }()
		return seen[m.Step().RootOf()]
	})
	if len(roots) < 2 {
		return nil
	}
	p := inc.planner()
	// Read the dependencies of Terragrunt units first, because locateState removes their worktrees.
	parallel.Each(p.Parallel(), roots, func(m *member) { inc.outputs.ofUnitDependencies(ctx, m.name) })
	parallel.Each(p.Parallel(), roots, func(m *member) { _ = p.locateState(ctx, m) })
	err := ctx.Err()
	for _, m := range roots {
		err = cmp.Or(err, inc.accept(m))
	}
	return err
}

// Wave plans every step of the components, for one approval. A component with a step that
// fails is left out of the set. sources is the result of ComponentSources.
func (inc *Incremental) Wave(ctx context.Context, components []string, sources map[string]digest.Digest) (set *PlanSet, failed map[string]error, err error) {
	p := inc.planner()
	all := inc.members(components)
	if err := uniqueNames(all); err != nil {
		return nil, nil, err
	}
	parallel.Each(p.Parallel(), all, func(m *member) { inc.outputs.forStep(ctx, m.Ref) }) // read outputs first, because plans use the same worktrees
	parallel.Each(p.Parallel(), all, func(m *member) {
		if m.IsGate() {
			m.planned.Cause = p.planWithoutDriver(m, sources[m.Component.Name].String())
		} else {
			m.planned.Cause = inc.plan(ctx, p, m)
		}
	})
	failed = map[string]error{}
	for _, m := range all {
		failed[m.Component.Name] = cmp.Or(failed[m.Component.Name], m.planned.Cause)
	}
	all = slices.DeleteFunc(all, func(m *member) bool { return failed[m.Component.Name] != nil })
	if set, err = p.compose(all); err == nil {
		err = p.addSources(ctx, set, all)
	}
	return set, failed, cmp.Or(ctx.Err(), err)
}

// Groups forms groups of components, and returns one set for each group that due picks. Components that cannot be
// planned in their group are added to in.Refused.
func (inc *Incremental) Groups(ctx context.Context, in compose.Input, due func(compose.Composition) []compose.Group) (compose.Composition, []*PlanSet, error) {
	p := &planner{Session: inc.session, outputs: inc.outputs}
	c, groups, err := p.planPickedGroups(ctx, in, map[string]*plannedGroup{}, due)
	var sets []*PlanSet
	for _, g := range groups {
		set, err := p.compose(g.members)
		err = cmp.Or(err, p.addChangedInputs(ctx, g.members))
		for _, m := range g.members {
			err = cmp.Or(err, inc.accept(m))
		}
		if err != nil {
			return c, nil, err
		}
		set.Groups = []*GroupPlan{g.plan}
		sets = append(sets, set)
	}
	return c, sets, err
}

// GatedStep is like Step, but also computes the hash of the step's source, which a gate needs to match its approvals.
func (inc *Incremental) GatedStep(ctx context.Context, ref stepref.Ref) (*PlanSet, error) {
	p := inc.planner()
	m := newMember(ref)
	if err := inc.plan(ctx, p, m); err != nil {
		return nil, err
	}
	set, err := p.compose([]*member{m})
	if err != nil {
		return nil, err
	}
	return set, p.addSources(ctx, set, []*member{m})
}
