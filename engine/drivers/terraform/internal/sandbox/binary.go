package sandbox

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
)

// chooseBinary selects the binary that made a saved plan, or else the one that the root asks for.
func (r *Runner) chooseBinary(ctx context.Context, binaries *versions.Chooser, planned string) (err error) {
	var b versions.Binary
	if planned != "" {
		b, err = binaries.Exact(ctx, planned)
	} else {
		top := cmp.Or(r.Target.Base, r.Target.Worktree)
		b, err = binaries.Choose(ctx, versions.Request{Root: r.Target.Root, Dir: filepath.Join(top, r.Rel), Top: top})
	}
	if err != nil {
		return err
	}
	r.Binary = b.Path
	r.Planner = b.Planner
	r.Engine = b.Engine()
	r.DefaultTofu = b.Planner == "tofu" && !b.Named && r.Config.ProjectBinary != "tofu"
	return nil
}

// RereadsVariables reports whether the binary evaluates variables again when it applies a
// saved plan, and refuses values that differ. OpenTofu does since 1.8.
func (r *Runner) RereadsVariables() bool {
	return r.Planner == "choudoufu" || r.IsAtLeast("tofu", 8)
}

// IsAtLeast reports whether the binary is planner, in version 1.minor or later.
func (r *Runner) IsAtLeast(planner string, minor int) bool {
	var gotMajor, gotMinor int
	_, _ = fmt.Sscanf(r.Engine, planner+" %d.%d", &gotMajor, &gotMinor)
	if gotMajor != 1 {
		return gotMajor > 1
	}
	return gotMinor >= minor
}

// IsStateless reports whether choudoufu runs the root without a state, from the tags on its resources.
func (r *Runner) IsStateless() bool { return r.Planner == "choudoufu" && r.RootConfig.Estate != "" }
