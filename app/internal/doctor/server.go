package doctor

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git"
)

func (d *Doctor) prerequisites(ctx context.Context) finding {
	if err := errors.Join(git.Check(ctx), d.Prerequisites()); err != nil {
		return failed("%v", err).fixBy("the server does not start until these are corrected")
	}
	return passed("git, the planner and the configured files are present")
}

func (d *Doctor) database() finding {
	if d.DBErr != nil {
		return failed("%v", d.DBErr).fixBy("start the server once, and run doctor as its user")
	}
	return passed("it opens")
}

func (d *Doctor) sandbox(ctx context.Context) finding {
	if d.Config.Isolation == exec.WallNone {
		return warning("isolation is none: pull request code can read the server's secrets").fixBy("install bubblewrap and set isolation to auto")
	}
	sandbox, err := exec.DetectWall(ctx, d.Config.Isolation)
	if err != nil {
		return failed("%v", err).fixBy("install bubblewrap, and let the server's user create user namespaces")
	}
	exposed, err := Readable(ctx, sandbox, d.Config.WritablePaths, append(d.Config.PrivatePaths(), d.Config.SetupKeyFile()))
	switch {
	case err != nil:
		return unchecked("%v", err)
	case len(exposed) > 0:
		return failed("pull request code can read %s", strings.Join(exposed, ", ")).
			fixBy("move them out of /usr and writablePaths, and remove other users' access")
	}
	return passed("%s runs, and hides the server's state and secrets", sandbox.Name())
}

// Readable returns the paths that a command in the sandbox can read. shared are the writablePaths.
func Readable(ctx context.Context, sandbox exec.Wall, shared, paths []string) ([]string, error) {
	dir, err := os.MkdirTemp("", "chant-probe-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	view := exec.View{ReadWrite: []string{dir}, Limits: exec.DefaultLimits()}
	for _, path := range shared {
		view.Shared = append(view.Shared, filepath.Clean(path))
	}
	args := []string{"/bin/sh", "-c", `for path; do if test -r "$path"; then echo "$path"; fi; done`, "sh"}
	for _, path := range paths {
		if target, err := filepath.EvalSymlinks(path); path != "" && err == nil {
			args = append(args, target)
		}
	}
	cmd, err := sandbox.Wrap(exec.Cmd{Args: args, Dir: dir, Env: exec.BaseEnv(dir, dir), MaxOutput: 1 << 20, Grace: time.Second}, view)
	if err != nil {
		return nil, err
	}
	res, err := exec.Run(ctx, cmd)
	if err == nil {
		err = res.Err("testing the sandbox")
	}
	exposed := strings.FieldsFunc(string(res.Stdout), func(r rune) bool { return r == '\n' })
	slices.Sort(exposed)
	return slices.Compact(exposed), err
}
