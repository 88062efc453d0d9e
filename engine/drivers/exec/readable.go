package exec

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Readable returns those of paths that a command in the sandbox can open, with links resolved. shared are the directories
// of the writablePaths setting.
func Readable(ctx context.Context, sandbox Wall, shared, paths []string) ([]string, error) {
	dir, err := os.MkdirTemp("", "chant-probe-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	view := View{ReadWrite: []string{dir}, Limits: DefaultLimits()}
	for _, path := range shared {
		view.Shared = append(view.Shared, filepath.Clean(path))
	}
	// Only opening tells: access(2) does not ask Landlock. A pipe would block.
	args := []string{"/bin/sh", "-c", `for path; do if test ! -p "$path" && (: <"$path") 2>/dev/null; then echo "$path"; fi; done`, "sh"}
	for _, path := range paths {
		if target, err := filepath.EvalSymlinks(path); path != "" && err == nil {
			args = append(args, target)
		}
	}
	cmd, err := sandbox.Wrap(Cmd{Args: args, Dir: dir, Env: BaseEnv(dir, dir), MaxOutput: 1 << 20, Grace: time.Second}, view)
	if err != nil {
		return nil, err
	}
	res, err := Run(ctx, cmd)
	if err == nil {
		err = res.Err("testing the sandbox")
	}
	exposed := strings.FieldsFunc(string(res.Stdout), func(r rune) bool { return r == '\n' })
	slices.Sort(exposed)
	return slices.Compact(exposed), err
}
