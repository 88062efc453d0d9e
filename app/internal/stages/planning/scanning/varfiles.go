package scanning

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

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
			if len(missing) > 0 && !root.Hooks.Any() { // a hook may write the file
				problems = append(problems, project.Problem{
					Code: "roots", File: root.File, Line: root.Line, Next: `commit it, or correct "varFiles"`,
					Message: fmt.Sprintf("root %s has no var file %s in %s", name, strings.Join(missing, ", "), root.Dir),
				})
			}
		}
	}
	return problems
}

// deployedIn returns a project with only what an environment applies.
func deployedIn(p project.Project, env project.Env) project.Project {
	p.Components = slices.DeleteFunc(slices.Clone(p.Components), func(c *project.Component) bool { return c.Disabled || !env.Deploys(c) })
	claims := p.Claims()
	p.Roots = maps.Clone(p.Roots)
	maps.DeleteFunc(p.Roots, func(name string, _ project.Root) bool { return claims[name] == "" })
	return p
}
