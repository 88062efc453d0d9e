package scaffold

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// importWorkflow gives a root the workspace, var files and backend settings that its project
// was planned with, or says why it cannot be declared.
func (a *importer) importWorkflow(r *Root, d *directory, name string) (why string) {
	flow, named := a.top.Get("workflows").Get(name), cmp.Or(r.Workspace, "default")
	if a.digger {
		name = cmp.Or(name, "default")
		flow = a.diggerWorkflow(name)
	}
	plan := a.follow(r, name, "plan", flow.Get("plan"))
	// A script whose plan command is not visible probably uses the project's workspace.
	workspace := cmp.Or(plan.planned, plan.env["TF_WORKSPACE"], plan.selected, named)
	plan.unsure = plan.unsure || plan.planned == "" || isUnknown(workspace)
	if isUnknown(workspace) {
		workspace = named
	}
	plan.importHooks(workspace)
	for _, f := range looseyaml.Fields(flow) {
		if f.Name == "plan" {
			continue
		}
		other := a.follow(&Root{Entry: Entry{Dir: r.Dir, Workspace: r.Workspace}, project: r.project}, name, f.Name, f.Value)
		other.importHooks(workspace)
		if f.Name == "apply" {
			plan.missing = append(plan.missing, other.missing...)
			plan.unsure = plan.unsure || cmp.Or(other.env["TF_WORKSPACE"], other.selected, workspace) != workspace ||
				slices.ContainsFunc(other.root.VarFiles, func(file string) bool { return !slices.Contains(r.VarFiles, file) })
		}
	}
	if flow == nil {
		a.assumeWorkflow(r, d, name)
		if d.Unit != nil { // a Terragrunt unit needs a custom workflow, which usually selects no workspace
			workspace, r.VarFiles = "default", nil
		}
	}
	if !workspaceName.MatchString(workspace) {
		return `chant does not accept "` + workspace + `" as the name of a workspace`
	}
	plan.report(named, workspace, flow == nil)
	plan.markGuesses(flow == nil || workspace != named)
	r.useWorkspace(workspace)
	return ""
}

func (a *importer) follow(r *Root, flow, name string, n *project.Node) *workflowStage {
	s := &workflowStage{importer: a, root: r, name: name, what: "workflow " + flow + ": " + name, env: shellVars{"WORKSPACE": cmp.Or(r.Workspace, "default")}}
	if a.digger { // Digger does not set WORKSPACE
		delete(s.env, "WORKSPACE")
	}
	steps := n.Get("steps")
	if steps == nil || steps.Kind == project.Null {
		s.builtIn(name, "")
	}
	for _, step := range looseyaml.List(steps) {
		if step.Kind == project.String {
			s.step(step.Text, nil)
		}
		for _, f := range step.Fields {
			s.step(f.Name, f.Value)
		}
	}
	return s
}

// markGuesses marks the settings by which the other tool may have reached another state.
func (s *workflowStage) markGuesses(workspaceAssumed bool) {
	if workspaceAssumed || s.unsure {
		s.root.guess("workspace")
	}
	for _, value := range s.missing {
		switch {
		case strings.HasPrefix(value, "-backend-config"), strings.HasPrefix(value, "-state"):
			s.root.guess("backendConfig")
		case strings.HasPrefix(value, "-"):
		case s.layout.dirs[s.root.Dir].Unit != nil, !strings.HasPrefix(value, "TF_VAR_"):
			s.root.guess("envVars")
		}
	}
}

// report warns where the root may differ from what the other tool ran.
func (s *workflowStage) report(named, workspace string, onServer bool) {
	name := cmp.Or(s.root.project.name, s.root.Dir)
	switch about := name + " (" + workspace + ")"; {
	case onServer && named != "default":
		s.result.warn("assumed-workspace", `The workflow of these projects is defined elsewhere, such as on the Atlantis server, so their workspaces are assumed. Check that it selects them, or correct "workspace": a wrong one plans against an empty state.`, about)
	case s.unsure:
		s.result.warn("assumed-workspace", `The workflows of these projects have commands or values that init cannot follow, so their workspaces are assumed. Check "workspace", "varFiles" and the backend settings: a wrong state plans to create everything.`, about)
	case workspace != named:
		s.result.warn("workspace", `The workflows of these projects do not select their "workspace", so the one shown is used. Check that the server or a Terragrunt hook selects no other.`, about)
	}
	if len(s.missing) > 0 {
		s.result.warn("workflow-values", "These projects ran with values that are not imported, so their plans may differ. Put them in a var file, the backend settings or the environment's credentials.", name+" ("+strings.Join(sortedSet(s.missing), ", ")+")")
	}
}

// useWorkspace sets the workspace, and the label that suggests the root's environment.
func (r *Root) useWorkspace(workspace string) {
	files := slices.Concat(r.BackendFiles, r.VarFiles)
	r.Workspace = ""
	if workspace != "default" {
		r.Workspace, r.label = workspace, workspace
	} else if len(files)+len(r.BackendConfig) == 0 { // keep only an environment's name from the label
		r.label = envOfLabel(r.label)
	}
	if r.label == "" && len(files) > 0 {
		r.label = envOfLabel(labelOf(files[len(files)-1]))
	}
}

// assumeWorkflow passes the usual files, as a workflow that is defined elsewhere may.
func (a *importer) assumeWorkflow(r *Root, d *directory, name string) {
	if name != "" && name != "default" {
		a.result.lose("workflow "+name, "it is not defined in "+a.top.File+"; compare its workspace, variables, var files and backend settings with the roots")
	}
	if d.Unit != nil || len(r.VarFiles) > 0 {
		return
	}
	sets := a.variants.fileSetsOf(d)
	label := cmp.Or(r.label, envOfLabel(r.project.name), envOfLabel(name))
	if label != "" && (sets.vars[label] != nil || sets.backends[label] != nil) {
		usual := sets.root(r.Dir, label)
		r.VarFiles, r.BackendFiles, r.label = usual.VarFiles, usual.BackendFiles, label
		if len(r.VarFiles) > 0 {
			r.guess("varFiles")
		}
		if len(r.BackendFiles) > 0 {
			r.guess("backendFiles")
		}
		a.result.warn("assumed-files", a.top.File+" names no var or backend files for these projects, so those named after their environments are used.", cmp.Or(r.project.name, r.Dir))
	}
}
