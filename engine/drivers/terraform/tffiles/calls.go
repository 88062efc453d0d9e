package tffiles

import (
	"io/fs"
	"path"
	"strings"

	"github.com/hashicorp/hcl/v2"
)

// Reachable returns a module and the local modules that it calls at any depth, by directory.
// remote says that some source is not a literal local path.
func Reachable(tree fs.FS, start, planner string) (modules map[string]Module, remote bool) {
	modules = map[string]Module{}
	for queue := []string{start}; len(queue) > 0; queue = queue[1:] {
		dir := queue[0]
		if _, seen := modules[dir]; seen {
			continue
		}
		modules[dir], _ = Load(tree, dir, planner)
		for _, call := range modules[dir].Blocks("module") {
			source := sourceOf(call)
			if IsRemote(call) {
				remote = true
			} else if info, err := fs.Stat(tree, path.Join(dir, source)); err == nil && info.IsDir() {
				queue = append(queue, path.Join(dir, source))
			}
		}
	}
	return modules, remote
}

// IsRemote reports whether the source of a module block is not a literal local path.
func IsRemote(call *hcl.Block) bool {
	first, _, _ := strings.Cut(sourceOf(call), "/")
	return first != "." && first != ".."
}

func sourceOf(call *hcl.Block) string {
	source, _ := Literal(Argument(call.Body, "source"))
	return strings.ReplaceAll(source, `\`, "/")
}
