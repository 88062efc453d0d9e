package doctor

import (
	"context"
	"errors"
	"strings"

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
		return warning("isolation is none: pull request code can read the server's secrets").fixBy("set isolation to auto, which uses bubblewrap or Landlock")
	}
	sandbox, err := exec.DetectWall(ctx, d.Config.Isolation)
	if err != nil {
		return failed("%v", err).fixBy("use Linux 6.2 or newer with Landlock, or install bubblewrap and allow user namespaces")
	}
	exposed, err := exec.Readable(ctx, sandbox, d.Config.WritablePaths, append(d.Config.PrivatePaths(), d.Config.SetupKeyFile()))
	switch {
	case err != nil:
		return unchecked("%v", err)
	case len(exposed) > 0:
		return failed("pull request code can read %s", strings.Join(exposed, ", ")).
			fixBy("move them out of /usr and writablePaths, and remove other users' access")
	}
	return passed("%s runs, and hides the server's state and secrets", sandbox.Name())
}
