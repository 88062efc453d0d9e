package planning

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// Session is one project of one checkout, as one environment sees it. After Open it also has
// one set of credentials and its own worktrees, and can call drivers.
type Session struct {
	*stage.Stage
	Scope *scoping.Scope
	Left  *removals.Left

	in         PlanInput
	components map[string]*project.Component

	purpose  stage.CredentialKind
	driver   engine.Driver // for Terraform; may be nil in a project without roots
	approval approval
	removed  map[string]*Session // by removed root
}

// Instance makes a session deploy a pull request environment, which is a separate copy of each step.
type Instance struct {
	// Protected are the declared roots, whose states the copy must not touch.
	Protected []project.Root
	Destroy   bool
}

// NewSession reads the project's inputs and dependencies. instance is nil for a declared
// environment.
func NewSession(ctx context.Context, st *stage.Stage, in PlanInput, instance *Instance) (*Session, error) {
	in.kinds = st.Kinds
	in.instance = instance
	if in.scope != nil { // in is the Input of another session
		return newSession(st, in), nil
	}
	scope, err := in.readScope(ctx, st)
	if err != nil {
		return nil, err
	}
	left, err := removals.Find(ctx, scope, func(step project.Step) bool { return listerOf(st, step) != nil })
	if err != nil {
		return nil, err
	}
	s := newSession(st, in.within(scope, left))
	return s, s.readRules(ctx)
}

func newSession(st *stage.Stage, in PlanInput) *Session {
	return &Session{Stage: st, Scope: in.scope, Left: in.left, in: in, components: in.scope.Components}
}

func (in PlanInput) readScope(ctx context.Context, st *stage.Stage) (*scoping.Scope, error) {
	request := scoping.Input{
		Client: in.Client, Checkout: in.Checkout, Project: in.Project, Env: in.Env, Envs: in.Envs, Kinds: st.Kinds,
		Base: in.Base, Onto: in.Onto, States: in.States, Ahead: in.Ahead, Tried: in.Tried,
		ForApply: in.KeepTrees, Survey: in.survey, RunDir: in.RunDir, NewID: st.NewID,
	}
	if in.instance == nil {
		return scoping.New(ctx, request)
	}
	request.Project.Roots = inWorkspace(in.Project.Roots, in.Env.Name)
	request.Envs = nil
	scope, err := scoping.New(ctx, request)
	if err != nil {
		return nil, err
	}
	scope.AsDeclared, err = scope.Scanner.Scan(in.Checkout, in.Project)
	return scope, err
}

// within returns the input with the project and the environments of a scope.
func (in PlanInput) within(scope *scoping.Scope, left *removals.Left) PlanInput {
	in.Checkout = scope.Checkout
	in.Project = scope.Linked
	in.Env = scope.Env
	in.Envs = scope.Envs
	in.scope = scope
	in.left = left
	in.findings = selecting.NewFindings()
	in.rules = &rules{}
	return in
}

// earlier returns a session for the code of an earlier commit. The current policies check its plans.
func (s *Session) earlier(old *scoping.Scope) *Session {
	in := PlanInput{
		Client: s.in.Client, Base: old.Checkout.Commit, Head: old.Checkout.Commit, RunDir: old.History.RunDir,
		Progress: s.in.Progress, KeepTrees: s.in.KeepTrees, kinds: s.in.kinds,
	}
	in = in.within(old, &removals.Left{})
	in.rules.checks = s.in.rules.checks
	return newSession(s.Stage, in)
}

// selector describes the input's change. NewSession must have made the input.
func (in PlanInput) selector() selecting.Selector {
	return selecting.Selector{
		Scope: in.scope, Left: in.left, Findings: in.findings,
		Base: in.Base, Head: in.Head, Tried: in.Tried, Ahead: in.Ahead,
		Unfinished: in.Unfinished, Components: in.Components, Roots: in.Roots, Paths: in.Paths,
		IgnoreRemoved: in.instance != nil || in.survey, Partial: in.Only != nil,
	}
}

// Reasons returns, by root, why the change from Base to Head selects it.
func (s *Session) Reasons(ctx context.Context) (map[string]selecting.Reason, error) {
	return s.in.selector().Reasons(ctx)
}

// SessionAt is NewSession for a workspace project at a commit, which it checks out into the subdirectory dir of
// in.RunDir.
func SessionAt(ctx context.Context, st *stage.Stage, commit, projectName, dir string, in PlanInput) (s *Session, err error) {
	in.Checkout, err = in.Client.Checkout(ctx, commit, filepath.Join(in.RunDir, dir))
	if err != nil {
		return nil, err
	}
	in.Project, err = repository.FindProject(in.Checkout.Workspace, projectName)
	if err != nil {
		return nil, err
	}
	return NewSession(ctx, st, in, nil)
}

func inWorkspace(roots map[string]project.Root, name string) map[string]project.Root {
	out := make(map[string]project.Root, len(roots))
	for key, root := range roots {
		root.Workspace = name
		out[key] = root
	}
	return out
}

// Open returns a copy of the session with the credentials for one purpose.
func (s *Session) Open(ctx context.Context, purpose stage.CredentialKind) (*Session, error) {
	o := *s
	o.purpose = purpose
	err := o.logins().updateGrants(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s credentials of env %s: %w", purpose, s.in.Env.Name, err)
	}
	o.driver, err = s.TerraformDriver(ctx, s.in.Client.Repo, s.in.Env.Name, s.in.Project, purpose)
	if err != nil {
		return nil, err
	}
	if s.CompareKey != nil {
		o.in.compareKey = s.CompareKey(s.in.Client.Repo)
	}
	o.in.unpushedStates = guards.StateLocksOf(s.Stage, s.in.Client, s.in.Project.ProjectName, s.in.Env.Name).UnpushedStates(s.in.Checkout.Commit)
	if purpose == stage.ForPlan {
		o.in.planOnly = !s.in.KeepTrees
	}
	if err := o.openRemovals(ctx); err != nil {
		return nil, err
	}
	return &o, o.ResetWorktrees()
}

// ResetWorktrees gives later steps fresh worktrees.
func (s *Session) ResetWorktrees() (err error) {
	name := map[stage.CredentialKind]string{stage.ForPlan: "planning", stage.ForApply: "applying"}[s.purpose]
	s.in.trees, err = newWorktrees(s.Stage, s.in.Checkout, s.driver, s.in.RunDir, name)
	for _, old := range s.removed {
		err = cmp.Or(err, old.ResetWorktrees())
	}
	return err
}

// RemoveWorktree removes the worktree of a member or a group.
func (s *Session) RemoveWorktree(name string) { s.in.trees.remove(name) }

// Block refuses to plan, or read the outputs of, members whose state is locked.
func (s *Session) Block(locked guards.Locked) { s.in.Open = locked }

// Input returns what the session was made from. Its components have their inferred dependencies.
func (s *Session) Input() PlanInput { return s.in }

// Components returns the project's components by name.
func (s *Session) Components() map[string]*project.Component { return s.components }

// Parallel is how many steps are worth starting at once; 0 is any number.
func (s *Session) Parallel() int {
	if s.driver == nil {
		return 0
	}
	return s.driver.Parallel()
}

// Progress reports one line to the user.
func (s *Session) Progress(line string) {
	if s.in.Progress != nil {
		s.in.Progress(line)
	}
}

// bind returns a step's driver and its target, which has a worktree and credentials. The credentials are valid until
// done is called, and done is never nil. values are the step's resolved fields, or nil if it is not to be planned.
func (s *Session) bind(ctx context.Context, ref stepref.Ref, values map[string]digest.Value) (_ kinds.Driver, _ engine.Target, done func(), _ error) {
	if old, step := s.owner(ref); old != s {
		old.approval = s.approval
		return old.bind(ctx, step, values)
	}
	driver, target, err := s.withFiles(ref, values)
	if err != nil {
		return nil, target, func() {}, err
	}
	targets := []engine.Target{target}
	if done, err = s.logins().login(ctx, ref.Member(), targets); err == nil {
		err = s.prepareUnit(ctx, &targets[0])
	}
	return driver, targets[0], done, err
}

func (s *Session) withFiles(ref stepref.Ref, values map[string]digest.Value) (kinds.Driver, engine.Target, error) {
	kind, err := s.in.kindOf(ref.Step())
	if err != nil {
		return nil, engine.Target{}, err
	}
	target, err := s.in.bareTarget(ref, values)
	switch {
	case err != nil:
	case ref.Step().RootOf() != "":
		err = s.in.trees.prepare(&target, s.in.Project.Dir)
	default:
		target.Worktree = s.in.Checkout.Dir
		target.ProjectDir = filepath.Join(target.Worktree, filepath.FromSlash(s.in.Project.Dir))
	}
	if err != nil {
		return nil, target, err
	}
	runtime := s.Drivers.Runtime(s.purpose)
	runtime.Terraform = s.driver
	driver, err := kind.Open(runtime)
	return driver, target, err
}

// SavedPlan returns a step's plan from a set, with this session's credentials and worktree. Call done when the
// credentials are no longer needed. It is never nil.
func (s *Session) SavedPlan(ctx context.Context, ref stepref.Ref, set *PlanSet) (_ kinds.Driver, _ engine.Planned, done func(), _ error) {
	at := *s
	at.in.RunDir = cmp.Or(set.dir, s.in.RunDir)
	plan := set.Members[ref.Member()].Planned
	driver, target, done, err := at.bind(ctx, ref, nil)
	plan.Target = target
	return driver, plan, done, err
}

// SavedGroup is SavedPlan for a group.
func (s *Session) SavedGroup(ctx context.Context, g *GroupPlan) (_ engine.Grouper, _ engine.PlannedGroup, done func(), _ error) {
	plan := g.Planned
	done = func() {}
	if s.driver == nil {
		return nil, plan, done, fmt.Errorf("applying %s: the driver does not support groups", g)
	}
	var targets []engine.Target
	claims := s.in.Project.Claims()
	for _, name := range g.Members {
		c := s.components[claims[name]]
		if c == nil {
			return nil, plan, done, repository.Refusef("no component has the root %s", name)
		}
		index := slices.IndexFunc(c.Steps(), func(step project.Step) bool { return step.RootOf() == name })
		target, err := s.in.bareTarget(stepref.Ref{Component: c, Index: index}, nil)
		if err != nil {
			return nil, plan, done, err
		}
		targets = append(targets, target)
	}
	done, err := s.logins().login(ctx, g.Name(), targets)
	if err == nil {
		plan.Target, err = s.in.groupTarget(g, targets)
	}
	return s.driver, plan, done, err
}

// Upstream returns, for each member of a set, the members that it depends on or reads, directly or not.
// For a command, these include the rest of its component, whose changes it prepares or checks.
func (s *Session) Upstream(set *PlanSet) map[string][]string {
	all := map[string][]string{}
	for name, m := range set.Members {
		if upstream := s.Scope.UpstreamOfStep(m.Component, m.Step); upstream != nil {
			all[name] = upstream
		}
	}
	return all
}

// AllWaves returns the waves of the whole change, including the components that have already applied it.
func (s *Session) AllWaves(ctx context.Context) ([][]string, error) {
	in := s.in
	in.Ahead = nil
	selection, _, err := in.selector().SelectChanged(ctx)
	return selection.Waves, err
}

// Select returns what the change from base to head reaches, and warnings about it.
func (s *Session) Select(ctx context.Context, base, head string, paths []string) (graph.Selection, []string, error) {
	in := s.in
	in.Base = base
	in.Head = head
	in.Paths = paths
	in.scope.History.HandBase = base
	return in.selector().Select(ctx)
}
