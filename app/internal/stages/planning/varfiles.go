package planning

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// unpassed warns about the var and backend files among some that a rule was probably meant to pass: it matches
// them or a file beside them, and no root has them.
func (s *scanned) unpassed(files []string) (warnings []string) {
	p, passed, matchedIn := s.project, map[string]bool{}, map[string]bool{}
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !tfscan.IsVariantFile(file) })
	if len(files) == 0 {
		return nil
	}
	for name, root := range p.Roots {
		for _, file := range slices.Concat(root.VarFiles, root.BackendFiles) {
			passed[path.Join(p.Dir, root.Dir, file)] = true
		}
		if tfscan.IsVariantFile(root.Origin.Path) && s.unitOf(name) == nil && !root.Hooks.Any() { // those can pass it themselves
			matchedIn[path.Dir(anchorOf(p, root))] = true
		}
	}
	for _, file := range files {
		if matchedIn[path.Dir(file)] && !passed[file] && !p.Excludes(file) && exists(s.checkout, file) {
			warnings = append(warnings, fmt.Sprintf(`no root passes %s to Terraform; correct its name or the rule's "varFiles" or "backendFiles", or list it in terraform.exclude`, file))
		}
	}
	return warnings
}

func exists(c *repository.Checkout, file string) bool {
	_, err := os.Lstat(filepath.Join(c.Dir, filepath.FromSlash(file)))
	return err == nil
}

// MissingVarFiles describes the deployed roots that cannot be planned for lack of a var file.
func MissingVarFiles(c *repository.Checkout) (problems project.Problems) {
	for _, p := range c.Workspace.Projects {
		deployed := map[string]project.Root{}
		for _, env := range c.Workspace.Declaration.Envs("") {
			maps.Copy(deployed, deployedIn(p, env).Roots)
		}
		for _, name := range slices.Sorted(maps.Keys(deployed)) {
			root := deployed[name]
			missing := slices.DeleteFunc(slices.Clone(root.VarFiles), func(file string) bool { return exists(c, path.Join(p.Dir, root.Dir, file)) })
			if len(missing) > 0 && !root.Hooks.Any() { // they may write it
				problems = append(problems, project.Problem{
					Code: "roots", File: root.File, Line: root.Line, Next: `commit it, or correct "varFiles"`,
					Message: fmt.Sprintf("root %s has no var file %s in %s", name, strings.Join(missing, ", "), root.Dir),
				})
			}
		}
	}
	return problems
}
