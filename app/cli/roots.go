package cli

import (
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// RootsOptions are those of `chant roots`.
type RootsOptions struct {
	Env   string `placeholder:"ENV" help:"List only this environment. Default: all."`
	Base  string `placeholder:"REF" help:"List only the roots that the changes since this branch or commit select, and why."`
	Check bool   `help:"Read each root's state with this shell's credentials, and list the workspaces that no root declares."`
	JSON  bool   `name:"json" help:"Print the result as JSON."`

	Run RunOptions `embed:""`
}

// rootsResult is the JSON output of chant roots. Its paths start at the top of the repository.
type rootsResult struct {
	Roots []listedRoot `json:"roots"`
	// Undeclared are the directories with a backend or a unit that are neither roots nor excluded.
	Undeclared []string `json:"undeclared"`
	Warnings   []string `json:"warnings"`
	// Errors make the exit code 1.
	Errors []string `json:"errors"`
}

type listedRoot struct {
	Name         string            `json:"name"`
	Env          string            `json:"env"` // empty if no environment applies it
	Dir          string            `json:"dir"`
	Workspace    string            `json:"workspace,omitempty"`
	VarFiles     []string          `json:"varFiles,omitempty"`
	BackendFiles []string          `json:"backendFiles,omitempty"`
	Vars         digest.Value      `json:"vars,omitzero"`
	EnvVars      map[string]string `json:"envVars,omitempty"`
	Rule         string            `json:"rule,omitempty"`
	Match        string            `json:"match,omitempty"`
	Guess        []string          `json:"guess,omitempty"`
	State        string            `json:"state"`
	SelectedBy   *selecting.Reason `json:"selectedBy,omitempty"`
	Resources    *int              `json:"resources,omitempty"`
	Undeclared   []string          `json:"undeclaredWorkspaces,omitempty"`
}

// rootsListing is one call of Roots.
type rootsListing struct {
	rootsResult
	RootsOptions
	stage *stage.Stage
	in    planning.PlanInput
}

// Roots lists the roots of the working tree's project, with uncommitted changes.
func Roots(ctx context.Context, h *Host, o RootsOptions) error {
	c, err := h.openWith(ctx, "")
	if err != nil {
		return err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return err
	}
	defer remove()
	l := &rootsListing{RootsOptions: o, stage: h.newStage(), in: planning.PlanInput{Client: c.client, RunDir: dir, Progress: h.out().progress}}
	l.rootsResult = rootsResult{Roots: []listedRoot{}, Undeclared: []string{}, Warnings: []string{}, Errors: []string{}}
	if o.Check {
		l.stage, _, err = h.stage(ctx, c, o.Run, defaultEnv)
		if err != nil {
			return err
		}
	} else {
		c.client.Clone.SkipMissingContent(func(missing *git.ContentError) { l.warn("this list may be incomplete: " + missing.Error()) })
	}
	l.in.Head, err = c.client.Clone.CommitWorkingTree(ctx, dir, h.Now())
	if err != nil {
		return err
	}
	l.in.Base, err = l.baseOf(ctx, c)
	if err != nil {
		return err
	}
	checkout, release, err := repository.Borrow(ctx, c.client, l.in.Head, filepath.Join(dir, "tree"))
	if err != nil {
		for _, warning := range l.Warnings { // a warning about a missing submodule may explain the error
			h.out().warnf("%s", warning)
		}
		return err
	}
	defer release()
	projectName, err := c.projectName(checkout.Workspace.Declaration, "")
	if err != nil {
		return err
	}
	l.in.Checkout, l.in.Envs = checkout, checkout.Workspace.Declaration.Envs(defaultEnv)
	l.in.Project, err = repository.FindProject(checkout.Workspace, projectName)
	if err != nil {
		return err
	}
	if err := l.list(ctx); err != nil {
		return err
	}
	return h.out().printRoots(l.rootsResult, o)
}

func (l *rootsListing) warn(warning string) { l.Warnings = lists.Union(l.Warnings, []string{warning}) }

func (l *rootsListing) baseOf(ctx context.Context, c *checkout) (string, error) {
	if l.Base == "" {
		return l.in.Head, nil
	}
	base, err := c.resolve(ctx, l.Base)
	if err != nil {
		return "", err
	}
	return c.client.Clone.MergeBase(ctx, base, l.in.Head)
}

func (l *rootsListing) list(ctx context.Context) error {
	envs := slices.DeleteFunc(slices.Clone(l.in.Envs), func(e project.Env) bool { return l.Env != "" && e.Name != l.Env })
	if len(envs) == 0 {
		return Misuse("--env %s is not declared in %s", l.Env, l.in.Checkout.Workspace.Declaration.File)
	}
	var s *planning.Session
	for _, env := range envs {
		var err error
		l.in.Env = env
		if s, err = planning.Survey(ctx, l.stage, l.in); err == nil {
			err = l.listEnv(ctx, s)
		}
		if err != nil {
			return err
		}
	}
	if l.Env+l.Base == "" {
		l.listUnapplied(s)
	}
	undeclared, warnings, err := s.Undeclared()
	if err != nil {
		return err
	}
	l.Undeclared, l.Warnings = append(l.Undeclared, undeclared...), append(l.Warnings, warnings...)
	findings, err := rootFindings(l.in.Checkout)
	for _, f := range findings {
		if f.Severity == "error" {
			l.Errors = append(l.Errors, f.Path+": "+f.Message)
		} else {
			l.Warnings = append(l.Warnings, f.Message)
		}
	}
	return err
}

func (l *rootsListing) listEnv(ctx context.Context, s *planning.Session) error {
	reasons, err := s.Reasons(ctx)
	if err != nil {
		return err
	}
	var names []string
	claims, first := l.in.Project.Claims(), len(l.Roots)
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		reason, selected := reasons[name]
		if s.Components()[claims[name]].Disabled || l.Base != "" && !selected {
			continue
		}
		row := l.describe(s, name)
		row.Env = l.in.Env.Name
		if selected {
			row.SelectedBy = &reason
		}
		names, l.Roots = append(names, name), append(l.Roots, row)
	}
	if !l.Check || len(names) == 0 {
		return nil
	}
	if s, err = s.Open(ctx, stage.ForPlan); err != nil {
		return err
	}
	states, err := s.ReadStates(ctx, names)
	for i, state := range states {
		row := &l.Roots[first+i]
		row.Resources, row.Undeclared = state.Resources, state.Undeclared
		if state.Problem != "" {
			l.Errors = append(l.Errors, state.Root+": "+state.Problem)
		}
	}
	return err
}

// listUnapplied adds the roots that are disabled, have no component or are in no environment.
func (l *rootsListing) listUnapplied(s *planning.Session) {
	listed := map[string]bool{}
	for _, row := range l.Roots {
		listed[row.Name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(l.in.Project.Roots)) {
		if !listed[name] {
			l.Roots = append(l.Roots, l.describe(s, name))
		}
	}
}

func (l *rootsListing) describe(s *planning.Session, name string) listedRoot {
	p := l.in.Project
	root := p.Roots[name]
	row := listedRoot{
		Name: name, Dir: path.Join(p.Dir, root.Dir), Workspace: root.Workspace, EnvVars: root.EnvVars,
		Rule: root.Origin.Rule, Guess: root.Guess, State: s.StateOf(name),
	}
	if problem := s.SyntaxErrorOf(name); problem != "" {
		l.warn(problem + "; chant cannot read this file, so its root's state and dependencies may be missing")
	}
	row.Vars, _ = root.Vars.ToValue() // cannot fail, since the declaration has loaded
	for _, file := range root.VarFiles {
		row.VarFiles = append(row.VarFiles, path.Join(row.Dir, file))
	}
	for _, file := range root.BackendFiles {
		row.BackendFiles = append(row.BackendFiles, path.Join(row.Dir, file))
	}
	if root.Origin.Path != "" {
		row.Match = path.Join(p.Dir, root.Origin.Path)
	}
	return row
}

// rootFindings are what the files of a workspace show to be wrong with its roots.
func rootFindings(c *repository.Checkout) (findings []finding, err error) {
	for _, p := range c.Workspace.Projects {
		for _, warning := range p.RootRuleWarnings() {
			findings = append(findings, finding{Check: "roots", Severity: "warning", Path: p.Config.File, Message: warning})
		}
	}
	findings = append(findings, problemFindings(scanning.MissingVarFiles(c))...)
	shared, err := scanning.SharedStates(c)
	for _, s := range shared {
		one, other := s.Roots[0], s.Roots[1]
		f := finding{Check: "same-state", Severity: "error", Path: other.File}
		verb := "share one state, so each would destroy the other's resources"
		if !s.Certain {
			f.Severity, verb = "warning", "share one state, unless their credentials choose different ones"
		}
		f.Message = fmt.Sprintf("roots %s in %s and %s in %s %s; give each its own backend key or workspace, or the envVars that choose its state", one.Name, one.Dir, other.Name, other.Dir, verb)
		findings = append(findings, f)
	}
	return findings, err
}
