// Package scoping works out how one environment sees a project: which components and states belong to it, and how
// remote states, Terragrunt dependencies and imports link those components.
package scoping

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/deployed"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Input is one project of one checkout, and the environment to plan it for.
type Input struct {
	Client   *repository.Client
	Checkout *repository.Checkout
	Project  project.Project
	Env      project.Env
	// Envs are all declared environments. Nil means that Env is the only one.
	Envs  []project.Env
	Kinds kinds.Registry
	// Base, Onto, States, Ahead and Tried are those of deployed.History.
	Base, Onto string
	States     *record.States
	Ahead      map[string]string
	Tried      []string
	// ForApply says that the plans will be applied.
	ForApply bool
	// Survey skips the comparison with other environments, which reads the ledger and other branches.
	Survey bool
	// RunDir receives the checkouts of other commits, and NewID names them.
	RunDir string
	NewID  func() string
}

// Scope is a project as one environment sees it. Maps are by component, unless their comment says otherwise.
type Scope struct {
	*scanning.Scan
	// AsDeclared is the same as Scan, except in a pull request environment, where Scan has other Terraform workspaces.
	AsDeclared *scanning.Scan
	// Linked is the project with the components of Components, and with the removed roots.
	Linked project.Project

	// Client, Env, Envs, Onto and ForApply are those of the Input.
	Client   *repository.Client
	Env      project.Env
	Envs     []project.Env
	Onto     string
	ForApply bool
	Scanner  *scanning.Scanner
	History  *deployed.History
	// Remote is the repository's address. It is read only if a root uses it.
	Remote string

	// Components have their inferred dependencies. Those of other environments are disabled.
	Components map[string]*project.Component
	// Claims has, by root, the component that deploys it.
	Claims map[string]string
	// Unordered lists the upstreams whose changes select a component, but which cannot be applied before it.
	Unordered map[string][]string
	// StateReads has, by root, what its terraform_remote_state blocks read. Unlike its component's reads, they include
	// Unordered upstreams, and outputs that the upstream may declare later.
	StateReads map[string][]project.Read
	// StateMatches has, by root, its terraform_remote_state blocks that are known to read the state of one root.
	StateMatches map[string][]StateMatch
	// UnitLinks has, by root, the dependencies of a Terragrunt unit. UnitErrs says why a unit cannot be planned.
	UnitLinks map[string][]UnitLink
	UnitErrs  map[string]error
	// SecretReaders has the members that read a sensitive output, or did before the change.
	SecretReaders map[string]SecretRoutes
	// Removals has, by member, the roots and steps to destroy.
	Removals map[string]*Removal

	// Conflicts has an error for each component whose state another environment would apply too.
	Conflicts map[string]error
	// Moves has the new environments of each component whose move this environment has to approve.
	Moves map[string]string
	// Skipped says why a component is not planned, where a user would expect a plan.
	Skipped map[string]string
	// Former lists the deleted environments from which Env inherits states.
	Former []string
	// AheadBefore has, by root, the commit that it had applied in such an environment, if it was ahead of the others.
	AheadBefore map[string]string
	// ApplyBlocked is set if an apply would complete the move of a state that nobody has approved.
	ApplyBlocked error

	central  central.Set
	awaited  map[string]string   // the environment that has yet to approve a move to this one
	warnings map[string][]string // shown when the component is selected
	earlier  map[string]*Scope   // by commit; see At
}

// New scans a project, assigns its components to environments, and infers their dependencies.
func New(ctx context.Context, in Input) (*Scope, error) {
	scanner := &scanning.Scanner{Env: in.Env, Kinds: in.Kinds, Client: in.Client, Project: in.Project.ProjectName, Checkout: in.Checkout, RunDir: in.RunDir}
	found, err := scanner.Scan(in.Checkout, in.Project)
	if err != nil {
		return nil, err
	}
	history := &deployed.History{
		Client: in.Client, Checkout: in.Checkout, Project: in.Project.ProjectName, Env: in.Env.Name,
		Base: in.Base, Onto: in.Onto, States: in.States, Ahead: in.Ahead, Tried: in.Tried,
		RunDir: in.RunDir, NewID: in.NewID,
	}
	s := &Scope{
		Scan: found, AsDeclared: found, Linked: in.Project,
		Client: in.Client, Env: in.Env, Envs: in.Envs, Onto: in.Onto, ForApply: in.ForApply, Scanner: scanner, History: history,

		Components:    make(map[string]*project.Component, len(in.Project.Components)),
		Unordered:     map[string][]string{},
		SecretReaders: map[string]SecretRoutes{},
		Removals:      map[string]*Removal{},
		Conflicts:     map[string]error{},
		Moves:         map[string]string{},
		Skipped:       map[string]string{},
		AheadBefore:   map[string]string{},
		awaited:       map[string]string{},
		warnings:      map[string][]string{},
		earlier:       map[string]*Scope{},
	}
	for _, c := range s.Linked.Components {
		s.Components[c.Name] = c
		if warnings := c.Ignored(); warnings != nil {
			s.warnings[c.Name] = warnings
		}
		s.announceOnFailure(c)
	}
	s.assignEnvironments()
	if !in.Survey {
		err = s.compareEnvironments(ctx)
	}
	if err := cmp.Or(err, s.readRemote(ctx)); err != nil {
		return nil, err
	}
	s.linkRemoteStates()
	s.linkUnits()
	s.linkImports()
	s.warnAboutOrders()
	MarkSecretReaders(s.Scan, s.SecretReaders)
	s.Linked.Components = slices.Clone(s.Linked.Components)
	for i, c := range s.Linked.Components {
		s.Linked.Components[i] = s.Components[c.Name]
	}
	return s, nil
}

func (s *Scope) warn(component, warning string) {
	s.warnings[component] = lists.Union(s.warnings[component], []string{warning})
}

// Warnings returns what users should know when these components are selected.
func (s *Scope) Warnings(selected []string) []string {
	if len(selected) == 0 {
		return nil
	}
	warnings := s.Project.Config.Ignored()
	for _, name := range selected {
		warnings = lists.Union(warnings, s.warnings[name])
	}
	return warnings
}

// readRemote reads the repository's address, if the code of a root uses git metadata or the checkout's name.
func (s *Scope) readRemote(ctx context.Context) (err error) {
	for _, root := range s.Roots {
		if root.UsesGit || root.UsesName {
			s.Remote, err = s.Client.Clone.Address(ctx)
			break
		}
	}
	return err
}

// CommandLine returns a command for display: on one line, shortened, and with secrets masked.
func CommandLine(step project.Step) string {
	c, _ := step.Command()
	text := strings.Join(strings.Fields(strings.ReplaceAll(redact.Text(strings.TrimSpace(c.Run)), "\n", " ; ")), " ")
	if short := fmt.Sprintf("%.200s", text); short != text {
		return short + " ..."
	}
	return text
}

// announceOnFailure tells reviewers about a component's onFailure commands, because those appear in no plan.
func (s *Scope) announceOnFailure(c *project.Component) {
	for _, step := range c.OnFailure(c.Steps()...) {
		if step.IsCommand() {
			s.warn(c.Name, fmt.Sprintf("%s:%d: if its phase fails, %s runs: %s", step.File, step.Line, c.Name, CommandLine(step)))
		}
	}
}

// At returns the scope that this environment had at an earlier commit. Its checkout stays in the run directory.
func (s *Scope) At(ctx context.Context, before *scanning.Scan) (_ *Scope, err error) {
	commit := before.Checkout.Commit
	if old := s.earlier[commit]; old != nil {
		return old, nil
	}
	in := Input{Client: s.Client, Env: s.Env, Envs: s.Envs, Kinds: s.Scanner.Kinds, Base: commit, RunDir: s.History.RunDir, NewID: s.History.NewID}
	if d := before.Checkout.Workspace.Declaration; d.HasEnvs() {
		in.Envs = d.Envs(s.Env.Name)
		in.Env.Components = []string{}
		if env, declared := before.DeclaredEnv(s.Env.Name); declared {
			in.Env = env
		}
	}
	in.Checkout, err = s.Client.Checkout(ctx, commit, filepath.Join(in.RunDir, "earlier-"+in.NewID()))
	if err != nil {
		return nil, err
	}
	in.Project, err = repository.FindProject(in.Checkout.Workspace, s.Project.ProjectName)
	if err != nil {
		return nil, err
	}
	old, err := New(ctx, in)
	if err != nil {
		return nil, err
	}
	s.earlier[commit] = old
	return old, nil
}
