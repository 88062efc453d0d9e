package deployable

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// ConfigFile returns the file that holds a project's roots, or that would hold them.
func ConfigFile(p project.Project) string {
	if p.Config != nil {
		return p.Config.File
	}
	return path.Join(p.Dir, "chant.config.json")
}

// fixedBy ends the last finding's message with one block of settings that fixes all the findings, so that the user need
// not merge fragments.
func fixedBy(block snippet.Block, all []Finding) []Finding {
	for i := range all {
		if i == len(all)-1 {
			all[i].Message += block.Add()
		} else {
			all[i].Message += "add the block below to " + block.File
		}
	}
	return all
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// newName derives from a directory a name that is valid for a root, a component and a workspace project, and marks it
// as taken.
func newName(dir string, taken map[string]bool) string {
	base := notInName.ReplaceAllString(strings.ToLower(dir), "-")
	base = cmp.Or(strings.Trim(base[max(0, len(base)-35):], "-"), "root")
	name := base
	for i := 2; taken[name]; i++ {
		name = fmt.Sprint(base, "-", i)
	}
	taken[name] = true
	return name
}

// NewRoots returns the block of settings that declares directories, relative to the workspace, as roots of a project.
func NewRoots(d *project.Declaration, p project.Project, dirs []string) snippet.Block {
	taken := map[string]bool{}
	claims := p.Claims()
	allClaimed := true
	for name := range p.Roots {
		taken[name] = true
		allClaimed = allClaimed && claims[name] != ""
	}
	for _, c := range p.Components {
		taken[c.Name] = true
	}
	var fields []snippet.Field
	plain := p.Config != nil && p.Config.Terraform != nil && p.Config.Terraform.PlainRoots
	if !plain && allClaimed { // plainRoots would also deploy any root without a component
		fields = append(fields, snippet.On("terraform.plainRoots"))
	}
	for _, dir := range dirs {
		own := strings.TrimPrefix(dir, p.Dir+"/")
		if dir == p.Dir {
			own = "."
		}
		fields = append(fields, snippet.Root(newName(own, taken), own, snippet.Set("env", snippet.Text(envOf(d, dir)))))
	}
	return snippet.In(ConfigFile(p), fields...)
}

// envOf returns the environment for a new root. Among several, it picks one only if the path suggests it, because the
// choice decides who approves.
func envOf(d *project.Declaration, dir string) string {
	if !d.HasEnvs() {
		return ""
	}
	named := slices.DeleteFunc(slices.Clone(d.Bot.Envs), func(e project.Env) bool {
		return len(d.Bot.Envs) > 1 && !slices.Contains(strings.Split(dir, "/"), e.Name)
	})
	if len(named) == 1 {
		return named[0].Name
	}
	return "ENV"
}

// NewComponents returns the block that adds components to an environment. It repeats the current list, which may be a
// default that the file does not have.
func NewComponents(d *project.Declaration, env project.Env, names ...string) snippet.Block {
	return snippet.In(d.File, snippet.Envs(snippet.Env(env.Name, snippet.Set("components", snippet.Texts(slices.Concat(env.Components, names)...)))))
}

// ApplyOnMerge returns the block of settings that turns on applyOnMerge in environments, with the ci.green that this
// needs.
func ApplyOnMerge(d *project.Declaration, envs ...project.Env) snippet.Block {
	var fields []snippet.Field
	var names []string
	for _, env := range envs {
		names = append(names, env.Name)
		if d.Green == nil {
			fields = append(fields, snippet.Green(cmp.Or(env.Branch, d.DefaultBranch)))
		}
	}
	return snippet.In(d.File, append(fields, snippet.EachEnv(names, snippet.On("applyOnMerge")))...)
}

func (f Facts) newProjects() snippet.Block {
	taken := map[string]bool{}
	for _, m := range f.Declaration.ListedProjects {
		taken[m.Name] = true
	}
	var projects []snippet.Value
	for _, dir := range f.Unlisted {
		projects = append(projects, snippet.Object(
			snippet.Set("name", snippet.Text(newName(dir, taken))), snippet.Set("dir", snippet.Text(dir)), snippet.Set("kind", snippet.Text("chant"))))
	}
	return snippet.In(f.Declaration.File, snippet.Set("members", snippet.List(projects...)))
}

// backendOf returns advice on adding the settings that a root's backend lacks. If a root rule declares the root, it does
// not suggest an entry in terraform.roots, which would replace all of the root's settings.
func (p Project) backendOf(root project.Root, lacks []string) string {
	if root.Origin.Rule != "" {
		return `add that to "backendConfig" or "backendFiles" of ` + root.Field() + " in " + root.File
	}
	var fields []snippet.Field
	for _, key := range lacks {
		fields = append(fields, snippet.Set("backendConfig."+key, snippet.Text(strings.ToUpper(key))))
	}
	return `list a file with that in "backendFiles", or ` + snippet.In(ConfigFile(p.Project), snippet.Root(root.Name, root.Dir, fields...)).Add()
}
