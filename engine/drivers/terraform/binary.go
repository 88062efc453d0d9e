package terraform

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
)

// chooseBinary gives the workdir a copy of the driver that runs the root's binary: the
// engine of a saved plan, or without one what the root asks for.
func (r *runner) chooseBinary(ctx context.Context, binaries *versions.Chooser, planned string) (err error) {
	var b versions.Binary
	if planned != "" {
		b, err = binaries.Exact(ctx, planned)
	} else {
		top := cmp.Or(r.target.Base, r.target.Worktree)
		b, err = binaries.Choose(ctx, versions.Request{Root: r.target.Root, Dir: filepath.Join(top, r.rel), Top: top})
	}
	if err != nil {
		return err
	}
	r.binary = b.Path
	r.planner = b.Planner
	r.engine = b.Engine()
	r.defaultTofu = b.Planner == "tofu" && !b.Named && r.cfg.ProjectBinary != "tofu"
	return nil
}

// ifInstalled returns the engine, or "" if it is gone. Recovery applies nothing, so it can
// use the root's present binary after an upgrade.
func (h host) ifInstalled(ctx context.Context, engine string) string {
	if _, err := h.versions.Exact(ctx, engine); err != nil {
		return ""
	}
	return engine
}

// rereadsVariables reports whether the binary evaluates variables again when it applies a
// saved plan, and refuses values that differ. OpenTofu does since 1.8.
func (r *runner) rereadsVariables() bool {
	return r.planner == "choudoufu" || r.since("tofu", 8)
}

// since reports whether the binary is a planner in version 1.minor or later.
func (r *runner) since(planner string, minor int) bool {
	var gotMajor, gotMinor int
	_, _ = fmt.Sscanf(r.engine, planner+" %d.%d", &gotMajor, &gotMinor)
	return gotMajor > 1 || gotMajor == 1 && gotMinor >= minor
}
