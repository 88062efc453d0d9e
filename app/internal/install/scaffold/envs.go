package scaffold

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// envSettings is x-bot.defaults. In a file without that, each environment has them.
type envSettings struct {
	Branch          string `json:"branch,omitempty"`
	ApplyOnMerge    bool   `json:"applyOnMerge"`
	BlockMerge      bool   `json:"blockMerge"`
	ApproveOnReview bool   `json:"approveOnReview,omitempty"`
	RequireReview   bool   `json:"requireReview,omitempty"`
	ApplyBy         string `json:"applyBy"`
}

// envEntry is an item of x-bot.envs.
type envEntry struct {
	Name string `json:"name"`
	*envSettings
	After      project.EnvNames `json:"after,omitempty"`
	Gate       string           `json:"gate,omitempty"`
	Components []string         `json:"components,omitempty"`
}

// newDefaults returns x-bot.defaults for a new declaration. If another tool applies, chant only plans, and does not block
// merges, because that tool may need every status to pass.
func (res *findings) newDefaults() envSettings {
	alone := len(res.Appliers) == 0
	defaults := envSettings{ApplyOnMerge: alone, BlockMerge: alone, ApproveOnReview: true, ApplyBy: "root"}
	if res.GreenOnMerge { // otherwise ci.green names the branch
		defaults.Branch = res.Branch
	}
	return defaults
}

// ownSettings returns the settings of a new environment in a file without x-bot.defaults. They make it no easier to
// approve than the declared ones.
func (rd *renderer) ownSettings() *envSettings {
	some := func(is func(project.Env) bool) bool { return slices.ContainsFunc(rd.existing.envs(), is) }
	takenOver := len(rd.result.Appliers) == 0 || some(func(e project.Env) bool { return e.ApplyOnMerge })
	return &envSettings{
		Branch:          rd.result.Branch,
		ApplyOnMerge:    takenOver && rd.existing.workspace.Declaration.Green != nil,
		BlockMerge:      some(func(e project.Env) bool { return e.BlockMerge }),
		ApproveOnReview: !some(func(e project.Env) bool { return !e.ApproveOnReview }),
		RequireReview:   some(func(e project.Env) bool { return e.RequireReview }),
		ApplyBy:         "root",
	}
}

// undeclaredEnvs returns the environments to add, each with its components that name no environment themselves.
func (rd *renderer) undeclaredEnvs() map[string][]string {
	envs := map[string][]string{}
	roots := rd.existing.project.Roots
	for name, root := range roots {
		if rd.existing.claims[name] != "" && (root.Origin.Rule == "" || !rd.layout.matchesExclude(root.Origin.Path)) {
			envs[root.Env] = nil
		}
	}
	for _, r := range rd.result.added() {
		envs[r.Env] = nil
	}
	for _, m := range rd.result.Manifests {
		envs[m.Env] = nil
	}
	for _, r := range rd.result.Roots {
		if name := rd.existing.component(r); r.Declared && name != "" && roots[r.Name].Env == "" {
			envs[r.Env] = append(envs[r.Env], name)
		}
	}
	maps.DeleteFunc(envs, func(name string, _ []string) bool { return name == "" || rd.existing.hasEnv(name) })
	return envs
}

func (rd *renderer) newEnvs() (envs []envEntry) {
	components := rd.undeclaredEnvs()
	names := slices.SortedFunc(maps.Keys(components), byStage)
	alone := len(names)+len(rd.existing.envs()) == 1
	after := rd.envOrder(names)
	for _, name := range names {
		env := envEntry{Name: name, After: after[name], Components: rd.componentGlobs(name, components[name])}
		if !rd.existing.inherits() {
			env.envSettings = rd.ownSettings()
			env.Gate = project.DefaultGate + "-" + name
		} else if alone || slices.Equal(env.Components, []string{name + "-*"}) {
			env.Components = rd.result.manifestsOf(name)
		}
		if alone { // approval scripts expect the default gate name
			env.Gate = project.DefaultGate
		}
		envs = append(envs, env)
	}
	return envs
}

// componentGlobs returns an environment's list of components. It has the glob ENV-* for later ones, unless that would
// match a component of another environment.
func (rd *renderer) componentGlobs(env string, components []string) []string {
	prefixed := func(name string) bool { return strings.HasPrefix(name, env+"-") }
	takes := func(r *Root) bool {
		return r.Env != env && r.Declared && prefixed(rd.existing.component(r)) && rd.existing.project.Roots[r.Name].Env == ""
	}
	if !slices.ContainsFunc(rd.result.Roots, takes) {
		return append([]string{env + "-*"}, sortedSet(slices.DeleteFunc(components, prefixed))...)
	}
	for _, r := range rd.result.Roots {
		if r.Env == env && rd.existing.component(r) != "" {
			components = append(components, rd.existing.component(r))
		}
	}
	return sortedSet(components)
}

// addEnvs extends an existing file.
func (rd *renderer) addEnvs(doc *document) {
	envs := rd.newEnvs()
	if len(envs) > 0 && rd.existing.hasOnlyEnv() {
		rd.keepComponents(doc)
	}
	for _, env := range envs {
		doc.addAt([]string{"x-bot", "envs"}, "[]", encode(env))
	}
}

// keepComponents writes an explicit list of components for the only declared environment, so that it keeps them when
// others are added.
func (rd *renderer) keepComponents(doc *document) {
	var names []string
	for _, c := range rd.existing.project.Components {
		if c.Env == "" {
			names = append(names, c.Name)
		}
	}
	if globs := rd.componentGlobs(rd.existing.envs()[0].Name, names); len(globs) > 1 {
		doc.add(func(top *project.Node) *project.Node { return top.Get("x-bot").Get("envs").Items[0] }, member("components", encode(globs)))
	}
}

// describeRules reports what the resulting declaration says about approving and applying.
func (rd *renderer) describeRules(d *project.Declaration) {
	rd.result.ReviewRules = d.ReviewRules
	if !d.HasEnvs() {
		return
	}
	if d.Green == nil {
		rd.result.green = snippet.Green(rd.result.Branch)
	}
	var open []string
	for _, e := range d.Bot.Envs {
		rd.result.Envs = append(rd.result.Envs, Env{Name: e.Name, After: e.After, Approvers: e.Approvers, ApplyOnMerge: e.ApplyOnMerge})
		if rd.existing.workspace != nil && !rd.existing.hasEnv(e.Name) && e.Approvers == nil {
			open = append(open, e.Name)
		}
	}
	if len(open) > 0 {
		rd.result.warn("new-environment", "Anyone with write access may approve in these new environments. To narrow that, "+rd.result.ApproversBlock(open...).Add(), open...)
	}
	rd.adviseOwners(d)
}
