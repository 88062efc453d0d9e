package terraform

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// Own implements engine.Planner. A root may write to its own directory and to those of its local modules,
// because archives and provisioners often write to path.module.
//
// It gets the whole checkout if the sandbox cannot mount the rest read-only, if the root is at the top or has
// hooks, if a symbolic link leads to one of these directories, or if their code may write above them.
func (d *Driver) Own(checkout, projectDir string, root project.Root) ([]string, error) {
	all := []string{"."}
	if !d.opener.Host.Config.Wall.Mounts() || root.Hooks.Any() {
		return all, nil
	}
	tree := os.DirFS(checkout)
	if terragrunt.IsUnit(tree, path.Join(projectDir, root.Dir)) { // Terragrunt writes in its dependencies too
		return all, nil
	}
	start := path.Join(projectDir, root.Dir)
	if !fs.ValidPath(start) {
		return nil, fmt.Errorf("reading the modules of root %s: %s is outside the checkout", root.Name, start)
	}
	if slices.ContainsFunc(root.VarFiles, func(file string) bool { return namesParent(tree, path.Join(projectDir, root.Dir, file)) }) {
		return all, nil
	}
	modules, _ := tffiles.Reachable(tree, start, tffiles.AnyPlanner)
	var own []string
	for _, dir := range slices.Sorted(maps.Keys(modules)) { // a directory comes before those in it
		if dir == "." || !plainDir(tree, dir) || writesAbove(tree, dir) {
			return all, nil
		}
		if !slices.ContainsFunc(own, func(o string) bool { return strings.HasPrefix(dir, o+"/") }) {
			own = append(own, dir)
		}
	}
	return own, nil
}

var (
	codeFile = regexp.MustCompile(`\.(tf|tofu|tfvars)(\.json)?$|\.(sh|bash|py|js|mk)$|^Makefile$`)
	// onlyReads matches comments, sources and the paths of file functions.
	onlyReads  = regexp.MustCompile(`(?m)^\s*(#|//).*|\bsource"?\s*[=:]\s*"[^"]*"|\b(file\w*|templatefile)\(\s*"[^"]*"`)
	parentPath = regexp.MustCompile(`[^.]\.\.[/"'\s;]|\bdirname\(`)
)

// writesAbove guesses whether a module or its scripts write outside its directory. A wrong
// yes costs a copy of the checkout; a wrong no makes the write fail.
func writesAbove(tree fs.FS, dir string) bool {
	found := false
	_ = fs.WalkDir(tree, dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			found = true
		} else if codeFile.MatchString(e.Name()) {
			found = namesParent(tree, name)
		}
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}

func namesParent(tree fs.FS, file string) bool {
	text, _ := tffiles.Read(tree, file) // Terraform reports what cannot be read
	return parentPath.Match(text) && parentPath.Match(onlyReads.ReplaceAll(text, nil))
}

// Parallel implements engine.Planner.
func (d *Driver) Parallel() int { return d.opener.Host.Config.Parallel() }

// plainDir reports whether a directory exists and its path has no symbolic link.
func plainDir(tree fs.FS, dir string) bool {
	for ; dir != "."; dir = path.Dir(dir) {
		info, err := fs.Lstat(tree, dir)
		if err != nil || !info.IsDir() {
			return false
		}
	}
	return true
}
