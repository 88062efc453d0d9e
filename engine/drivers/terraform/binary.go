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
func (w *workdir) chooseBinary(ctx context.Context, planned string) (err error) {
	var b versions.Binary
	if planned != "" {
		b, err = w.d.versions.Exact(ctx, planned)
	} else {
		top := cmp.Or(w.t.Base, w.t.Worktree)
		b, err = w.d.versions.Choose(ctx, versions.Request{Root: w.t.Root, Dir: filepath.Join(top, w.rel), Top: top})
	}
	if err != nil {
		return err
	}
	own := *w.d
	own.binary, own.planner = b.Path, b.Planner
	w.d, w.engine, w.defaultTofu = &own, b.Engine(), b.Planner == "tofu" && !b.Named && own.cfg.ProjectBinary != "tofu"
	return nil
}

// ifInstalled returns the engine, or "" if it is gone. Recovery applies nothing, so it can
// use the root's present binary after an upgrade.
func (d *Driver) ifInstalled(ctx context.Context, engine string) string {
	if _, err := d.versions.Exact(ctx, engine); err != nil {
		return ""
	}
	return engine
}

// rereadsVariables reports whether the binary evaluates variables again when it applies a
// saved plan, and refuses values that differ. OpenTofu does since 1.8.
func (w *workdir) rereadsVariables() bool {
	return w.d.planner == "choudoufu" || w.since("tofu", 8)
}

// since reports whether the binary is a planner in version 1.minor or later.
func (w *workdir) since(planner string, minor int) bool {
	var gotMajor, gotMinor int
	_, _ = fmt.Sscanf(w.engine, planner+" %d.%d", &gotMajor, &gotMinor)
	return gotMajor > 1 || gotMajor == 1 && gotMinor >= minor
}
