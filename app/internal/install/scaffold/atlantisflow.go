package scaffold

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/util/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// importWorkflow gives a root the workspace, var files and backend settings that its project
// was planned with, or says why it cannot be declared.
func (a *atlantis) importWorkflow(r *Root, d *directory, name string) (why string) {
	flow, named := a.top.Get("workflows").Get(name), cmp.Or(r.Workspace, "default")
	plan := a.follow(r, name, "plan", flow.Get("plan"))
	// A script that plans out of sight probably uses the project's workspace.
	workspace := cmp.Or(plan.planned, plan.env["TF_WORKSPACE"], plan.selected, named)
	if plan.unsure = plan.unsure || plan.planned == "" || isUnknown(workspace); isUnknown(workspace) {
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
		a.assumeServerWorkflow(r, d, name)
		if d.Unit != nil { // built-in steps cannot run Terragrunt, and its usual workflow selects nothing
			workspace, r.VarFiles = "default", nil
		}
	}
	if !workspaceName.MatchString(workspace) {
		return `chant does not accept "` + workspace + `" as the name of a workspace`
	}
	plan.report(named, workspace, flow == nil)
	r.useWorkspace(workspace)
	return ""
}

func (a *atlantis) follow(r *Root, flow, name string, n *project.Node) *workflowStage {
	s := &workflowStage{atlantis: a, root: r, name: name, what: "workflow " + flow + ": " + name, env: shellVars{"WORKSPACE": cmp.Or(r.Workspace, "default")}}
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

// report warns where the root may differ from what Atlantis ran.
func (s *workflowStage) report(named, workspace string, onServer bool) {
	name := cmp.Or(s.root.project.name, s.root.Dir)
	switch about := name + " (" + workspace + ")"; {
	case onServer && named != "default":
		s.warn("assumed-workspace", `The Atlantis server defines the workflow of these projects, so their workspaces are assumed. Check that it selects them, or correct "workspace": a wrong one plans against an empty state.`, about)
	case s.unsure:
		s.warn("assumed-workspace", `The workflows of these projects have commands or values that init cannot follow, so their workspaces are assumed. Check "workspace", "varFiles" and the backend settings: a wrong state plans to create everything.`, about)
	case workspace != named:
		s.warn("workspace", `The workflows of these projects do not select the "workspace" of atlantis.yaml, so the one shown is used. Check that the server or a Terragrunt hook selects no other.`, about)
	}
	if len(s.missing) > 0 {
		s.warn("workflow-values", "Atlantis ran these projects with values that are not imported, so their plans may differ. Put them in a var file, the backend settings or the environment's credentials.", name+" ("+strings.Join(sortedSet(s.missing), ", ")+")")
	}
}

// useWorkspace sets the workspace, and the label that suggests the root's environment.
func (r *Root) useWorkspace(workspace string) {
	files := slices.Concat(r.BackendFiles, r.VarFiles)
	if r.Workspace = ""; workspace != "default" {
		r.Workspace, r.label = workspace, workspace
	} else if len(files)+len(r.BackendConfig) == 0 { // a mere name makes no environment
		r.label = envOfLabel(r.label)
	}
	if r.label == "" && len(files) > 0 {
		r.label = envOfLabel(labelOf(files[len(files)-1]))
	}
}

// assumeServerWorkflow passes the usual files, as a workflow on the server may.
func (a *atlantis) assumeServerWorkflow(r *Root, d *directory, name string) {
	if name != "" && name != "default" {
		a.lose("workflow "+name, "it is defined on the Atlantis server; compare its workspace, variables, var files and backend settings with the roots")
	}
	if d.Unit != nil || len(r.VarFiles) > 0 {
		return
	}
	sets := a.fileSetsOf(d)
	label := cmp.Or(r.label, envOfLabel(r.project.name), envOfLabel(name))
	if label != "" && (sets.vars[label] != nil || sets.backends[label] != nil) {
		usual := sets.root(r.Dir, label)
		r.VarFiles, r.BackendFiles, r.label = usual.VarFiles, usual.BackendFiles, label
		a.warn("assumed-files", "atlantis.yaml names no var or backend files for these projects, so those named after their environments are used.", cmp.Or(r.project.name, r.Dir))
	}
}
