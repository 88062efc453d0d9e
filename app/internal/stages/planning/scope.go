package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/rules/central"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// scanned is a project of one checkout, with a scan of each of its roots.
type scanned struct {
	checkout *repository.Checkout
	project  project.Project
	roots    map[string]*tfscan.Root
	requests map[string]*tfscan.Request
	steps    map[stepID]*stepInputs // of the other kinds
	tree     *tfscan.Tree
	watched  map[string][]string // by root; see watchFailures
	members  func() map[string]StepRef
}

func (in PlanInput) scan(c *repository.Checkout, p project.Project) (*scanned, error) {
	tree, env := repository.TreeOf(c), in.Env
	steps := make(map[string]project.Step, len(p.Roots))
	for _, component := range p.Components {
		for _, step := range component.Steps() {
			steps[step.RootOf()] = step
		}
	}
	s := &scanned{checkout: c, project: p, steps: map[stepID]*stepInputs{}, tree: tree}
	s.members = sync.OnceValue(func() map[string]StepRef { return membersByName(p) })
	if err := s.watchFailures(); err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(p.Roots))
	requests := make([]tfscan.Request, len(names))
	for i, name := range names {
		values, unresolved, err := project.Resolve(steps[name], project.Inputs{Env: env.Name, Vars: env.Vars})
		if err != nil {
			return nil, err
		}
		req := tfscan.Request{ProjectDir: p.Dir, Root: s.root(name), Vars: stepVars(values)}
		for _, read := range unresolved {
			if len(read.Path) > 1 && read.Path[0] == "vars" {
				req.Unknown = append(req.Unknown, read.Path[1])
			}
		}
		requests[i] = req
	}
	roots, err := tree.ScanAll(requests)
	if err != nil {
		return nil, err
	}
	s.roots, s.requests = make(map[string]*tfscan.Root, len(names)), make(map[string]*tfscan.Request, len(names))
	for i, name := range names {
		s.roots[name], s.requests[name] = roots[i], &requests[i]
	}
	repository.SaveScans(c)
	return s, in.scanSteps(s)
}

// withCommit calls use with the project as another commit has it, or with nil if that
// commit has no valid declaration of it.
func (in PlanInput) withCommit(ctx context.Context, commit string, use func(*scanned) error) error {
	if err := repository.MakeDir(in.RunDir); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(in.RunDir, "commit-")
	if err != nil {
		return err
	}
	defer func() { _ = git.RemoveWorktree(dir) }()
	var p project.Project
	checkout, release, err := repository.BorrowBeside(ctx, in.Site, in.Checkout, commit, filepath.Join(dir, "tree"))
	if err == nil {
		defer release()
		p, err = repository.FindProject(checkout.Workspace, in.Project.Member)
	}
	if failure.ForUser(err) != nil {
		return use(nil)
	}
	if err != nil {
		return err
	}
	s, err := in.scan(checkout, p)
	if err != nil {
		return err
	}
	return use(s)
}

// stateID is equal for roots that certainly have one state.
type stateID struct {
	location tfscan.Location
	// settings tells states apart whose location partly comes from the environment.
	settings string
}

func (s *scanned) stateOf(name string) stateID {
	id := stateID{location: s.roots[name].State}
	if root := s.project.Roots[name]; !id.location.Exact() {
		id.settings = fmt.Sprintf("%q %q %q", path.Join(s.project.Dir, root.Dir), root.Workspace, root.BackendConfig)
		if root.Hooks.Any() && id.location.Backend() == "" { // they write the backend
			id.settings += fmt.Sprintf(" %q", root.Hooks.BeforeInit)
		}
		if len(root.EnvVars) > 0 {
			id.settings += fmt.Sprintf(" %q", root.EnvVars)
		}
	}
	return id
}

// scope is a project as one environment sees it. The maps are by component.
type scope struct {
	*scanned

	// declared differs from scanned for a pull request's own environment, which replaces
	// the roots' workspaces.
	declared *scanned
	env      project.Env
	envs     []project.Env
	central  central.Set

	// components have their remote state reads; those of other environments are excluded.
	components map[string]*project.Component
	// unordered lists upstreams that select a component but cannot be ordered before it.
	unordered map[string][]string
	// matched has, by root, the remote state blocks that name exactly one root's state.
	matched   map[string][]stateMatch
	conflicts map[string]error    // another environment would apply the same state
	moves     map[string]string   // a change of environment that this one has to approve
	awaited   map[string]string   // the environment that has to approve a move to this one
	warnings  map[string][]string // shown when the component is selected
	// skipped explains a component that this or any environment would be expected to apply.
	skipped map[string]string
	// secretReaders are the roots that read a sensitive output, or did before the change.
	secretReaders map[string]secretRoutes
	// units has the dependencies of Terragrunt units, and unitErrs why one cannot be planned, by root.
	units    map[string][]unitLink
	unitErrs map[string]error
	claims   map[string]string // the component of each root
	// removed are the members other than roots that the change stops declaring.
	removed []string
	// removals are by root. notices describe the removed roots that are not destroyed.
	removals map[string]*removal
	notices  []string
	// leftSteps are the removed steps that are not destroyed.
	leftSteps []leftStep
	history   stepHistory
	// leftDirs are the directories of the roots that an edit of the rules leaves in place.
	leftDirs []string
	// left has the states of those roots, and of the ones that moved out of the rules, by hash.
	left    map[string]record.LeftState
	anchors anchors
	// renamed has the new names of the roots that a pull request or a merge renames.
	renamed map[string]string
	// earlier and sessions cache other commits.
	earlier  map[string]*scanned
	sessions map[string]*Session
	remote   string // see readRemote
	// reachedSince has, by commit of PlanInput.Ahead, the components that later changes reach.
	reachedSince map[string]map[string]bool
	// former are the deleted environments whose states env gets.
	former []string
	// aheadBefore has, by root, the commits that single states applied in those environments.
	aheadBefore map[string]string
	// deletesEnv says that the change stops declaring env.
	deletesEnv bool
	// held stops an apply, which would otherwise complete a move that nobody approved.
	held error

	rules  rules
	ledger *ledger.Snapshot // nil until a pull request's plan reads it
}

// resolve replaces in.Project with what in.Env sees of it.
func (in *PlanInput) resolve(ctx context.Context) error {
	if in.scope != nil {
		return nil
	}
	found, err := in.scan(in.Checkout, in.Project)
	if err != nil {
		return err
	}
	s := &scope{
		scanned: found, declared: found, env: in.Env, envs: in.Envs,
		components: make(map[string]*project.Component, len(in.Project.Components)), unordered: map[string][]string{}, secretReaders: map[string]secretRoutes{},
		conflicts: map[string]error{}, moves: map[string]string{}, awaited: map[string]string{}, warnings: map[string][]string{}, skipped: map[string]string{},
		removals: map[string]*removal{}, earlier: map[string]*scanned{}, sessions: map[string]*Session{},
		aheadBefore: map[string]string{}, left: map[string]record.LeftState{}, reachedSince: map[string]map[string]bool{}, anchors: anchors{at: map[string]map[string]bool{}},
	}
	for _, c := range in.Project.Components {
		s.components[c.Name] = c
		if warnings := c.Ignored(); warnings != nil {
			s.warnings[c.Name] = warnings
		}
		s.announceOnFailure(c)
	}
	if err := cmp.Or(s.assignEnvironments(ctx, *in), s.readRemote(ctx, *in)); err != nil {
		return err
	}
	s.linkRemoteStates()
	s.linkUnits()
	s.linkImports()
	s.warnAboutOrders()
	s.markSecretReaders(s.secretReaders)
	in.scope, in.Project.Components = s, slices.Clone(in.Project.Components)
	for i, c := range in.Project.Components {
		in.Project.Components[i] = s.components[c.Name]
	}
	return nil
}

func (s *scope) warn(component, warning string) {
	s.warnings[component] = lists.Union(s.warnings[component], []string{warning})
}

func (s *scope) warningsFor(selected []string) []string {
	if len(selected) == 0 {
		return nil
	}
	warnings := s.project.Config.Ignored()
	for _, name := range selected {
		warnings = lists.Union(warnings, s.warnings[name])
	}
	return warnings
}

// refuseRoot refuses a root that uses files which are no part of the commit.
func (s *scope) refuseRoot(name string) error {
	if s.roots[name] == nil {
		return nil
	}
	if problem := s.roots[name].OverLimit; problem != "" {
		return failure.Refusef("%s", problem)
	}
	if links := s.roots[name].Inputs.OutsideLinks(); len(links) > 0 {
		return failure.Refusef("root %s uses %s, a symbolic link that leads outside the repository; commit the file itself or link to a path inside", name, links[0])
	}
	return nil
}
