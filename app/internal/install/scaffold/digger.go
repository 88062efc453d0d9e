package scaffold

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

func isOn(n *project.Node) bool {
	return slices.Contains([]string{"true", "yes", "on"}, strings.ToLower(looseyaml.Text(n)))
}

func (a *importer) importDigger() error {
	generate := a.top.Get("generate_projects")
	a.discover = generate == nil && len(looseyaml.List(a.top.Get("projects"))) == 0
	if err := a.importListed("projects", "workflows", "generate_projects", "respect_layers", "traverse_to_nested_projects"); err != nil || generate == nil {
		return err
	}
	a.result.lose("generate_projects", `today's directories are declared; run init again for new ones, or write "rules"`)
	blocks := looseyaml.List(generate.Get("blocks"))
	if len(blocks) == 0 || generate.Get("include") != nil || hasUnits(generate) {
		blocks = append([]*project.Node{generate}, blocks...)
	} else {
		a.result.loseOthers("generate_projects: ", generate, "blocks")
	}
	for _, block := range blocks {
		if err := a.importBlock(block); err != nil {
			return err
		}
	}
	return nil
}

func hasUnits(block *project.Node) bool {
	return isOn(block.Get("terragrunt")) || block.Get("terragrunt_parsing") != nil
}

// importBlock imports a project with the block's settings for each directory that it selects.
func (a *importer) importBlock(block *project.Node) error {
	found := false
	for _, d := range a.layout.sortedDirs() {
		if !a.generates(block, d) || a.layout.notRoot(d) != "" {
			continue
		}
		found = true
		if err := a.importProject(block, d.path); err != nil {
			return err
		}
	}
	if !found {
		a.result.leaveOut(fmt.Sprintf("generate_projects on line %d", block.Line), "it matches no root; init understands only *, ? and ** in a pattern")
	}
	return nil
}

func (a *importer) generates(block *project.Node, d *directory) bool {
	if hasUnits(block) {
		return d.Unit != nil && below(d.path, path.Join(".", looseyaml.Text(block.Get("root_dir"))))
	}
	for dir := path.Dir(d.path); dir != "."; dir = path.Dir(dir) {
		if a.layout.dirs[dir] != nil && !isOn(a.top.Get("traverse_to_nested_projects")) {
			return false
		}
	}
	matches := func(field string) bool {
		return slices.ContainsFunc(looseyaml.Texts(block.Get(field)), func(glob string) bool { return project.MatchGlob(path.Join(".", glob), d.path) })
	}
	return matches("include") && !matches("exclude")
}

// importDiggerField reports whether a field is one that only Digger's projects and blocks have.
func (a *importer) importDiggerField(r *Root, f project.Field) bool {
	switch f.Name {
	case "terragrunt", "block_name", "blocks", "include", "exclude", "root_dir":
	case "opentofu":
		if isOn(f.Value) {
			r.Binary = "tofu"
		}
	case "layer":
		if isOn(a.top.Get("respect_layers")) {
			a.importOrder(r, f)
		}
	case "include_patterns":
		for _, pattern := range looseyaml.Texts(f.Value) {
			from := "."
			if strings.HasPrefix(pattern, ".") {
				from = r.Dir
			}
			a.importPattern(r, f.Name, from, pattern)
		}
	default:
		return false
	}
	return true
}

func mapping(name string, value *project.Node, more ...project.Field) *project.Node {
	return &project.Node{Kind: project.Object, Fields: append([]project.Field{{Name: name, Value: value}}, more...)}
}

func scalar(text string) *project.Node { return &project.Node{Kind: project.String, Text: text} }

// diggerWorkflow returns a workflow in Atlantis's form, or nil if it is not defined.
func (a *importer) diggerWorkflow(name string) *project.Node {
	flow := a.top.Get("workflows").Get(name)
	if flow == nil && name != "default" {
		return nil
	}
	a.result.loseOthers("workflow "+name+": ", flow, "plan", "apply", "env_vars")
	stages := &project.Node{Kind: project.Object}
	for _, stage := range []string{"plan", "apply"} {
		a.result.loseOthers("workflow "+name+": "+stage+": ", flow.Get(stage), "steps")
		written := looseyaml.List(flow.Get(stage).Get("steps"))
		if len(written) == 0 {
			written = []*project.Node{scalar("init"), scalar(stage)}
		}
		steps := &project.Node{Kind: project.Array, Items: envSteps(flow.Get("env_vars"))}
		for _, step := range written {
			steps.Items = append(steps.Items, nestedStep(step))
		}
		stages.Fields = append(stages.Fields, project.Field{Name: stage, Value: mapping("steps", steps)})
	}
	return stages
}

// envSteps turns env_vars into steps. One with value_from has a value that only the CI job knows.
func envSteps(vars *project.Node) (steps []*project.Node) {
	for _, v := range slices.Concat(looseyaml.List(vars.Get("state")), looseyaml.List(vars.Get("commands"))) {
		value := project.Field{Name: "value", Value: scalar(cmp.Or(looseyaml.Text(v.Get("value")), unknown))}
		steps = append(steps, mapping("env", mapping("name", v.Get("name"), value)))
	}
	return steps
}

// nestedStep moves the options that Digger accepts beside a step's name below it.
func nestedStep(step *project.Node) *project.Node {
	if command := step.Get("run"); command != nil {
		return mapping("run", mapping("command", command, project.Field{Name: "shell", Value: step.Get("shell")}))
	}
	for _, f := range step.Fields {
		if engineVerb.MatchString(f.Name) {
			return mapping(f.Name, mapping("extra_args", cmp.Or(f.Value.Get("extra_args"), step.Get("extra_args"))))
		}
	}
	return step
}
