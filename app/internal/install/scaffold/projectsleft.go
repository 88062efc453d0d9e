package scaffold

import (
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// leaveOut reports a project that gets no root. The warning keeps it from being overlooked among settings.
func (res *findings) leaveOut(shown, why string) {
	res.lose(shown, why)
	res.warn("project-left-out", "These projects get no root, so chant does not deploy them. The list of what is not carried over says why.", shown)
}

// drops returns drop unchanged. If that is true for a root imported from another tool's project, it reports the project
// as left out.
func (res *findings) drops(r *Root, drop bool, why string) bool {
	if drop && r.project != nil {
		res.leaveOut(r.project.shown, why)
	}
	return drop
}

// checkAllRead looks for projects that a repeated key or a second document hides.
func (a *importer) checkAllRead(data []byte, file string, read int) {
	var strict struct {
		Projects []map[string]yaml.Node `yaml:"projects"`
	}
	if yaml.Unmarshal(declare.UTF8(data), &strict) != nil || len(strict.Projects) != read {
		a.result.warn("project-left-out", "Projects may be missing. Check this file for a repeated key, a project without its dash or a second document, and run again.", file)
	}
}

// sameSettings reports whether a declared root has the workspace, files and backend settings of r.
func (r *Root) sameSettings(d project.Root) bool {
	backend := map[string]string{} // d.BackendConfig also has the settings from its backend files
	maps.Copy(backend, d.BackendConfig)
	maps.Copy(backend, r.BackendConfig)
	return r.Workspace == d.Workspace && slices.Equal(r.VarFiles, d.VarFiles) && slices.Equal(r.BackendFiles, d.BackendFiles) && maps.Equal(backend, d.BackendConfig)
}

// matchProjects pairs projects with their declared roots before a merely similar project can take one.
func (s *scanner) matchProjects(matched map[string]bool) {
	sameName := func(r *Root, d project.Root) bool { return slug(r.project.name, 150) == d.Name }
	for _, same := range []func(*Root, project.Root) bool{sameName, (*Root).sameSettings, (*Root).is} {
		for _, r := range slices.DeleteFunc(s.result.added(), func(r *Root) bool { return r.project == nil }) {
			for _, d := range s.existing.byDir[r.Dir] {
				if r.Declared || matched[d.Name] || !same(r, d) {
					continue
				}
				r.Name, r.Declared, matched[d.Name] = d.Name, true, true
				if !r.sameSettings(d) || r.Hooks.Any() && !d.Hooks.Any() {
					s.result.warn("project-differs", "These declared roots stay as they are, but their projects have another workspace, var files, hooks or backend settings. Compare with `chant init --force --dry-run`.", d.Name+" ("+r.project.shown+")")
				}
			}
		}
	}
}
