package terraform

import (
	"archive/zip"
	"context"
	"io"
	"regexp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

var _ engine.Inspector = (*Driver)(nil)

// Inspect implements engine.Inspector.
func (d *Driver) Inspect(ctx context.Context, t engine.Target) (p engine.Planned, err error) {
	w, err := d.opener.open(ctx, t)
	if err != nil {
		return p, err
	}
	defer w.close()
	if err := w.backend.init(ctx, nil); err != nil {
		return p, err
	}
	if p.State, err = w.backend.place(); err != nil || w.tf.live() {
		return p, err
	}
	var state digest.Value
	if err = w.guard().unpushed(ctx); err == nil && !w.backend.newWorkspace {
		state, err = w.backend.pull(ctx)
	}
	if err != nil {
		return p, err
	}
	p.Stored = plans.StoredIn(state)
	if t.ListWorkspaces && w.backend.listsWorkspaces() {
		p.Stored.Workspaces, err = w.backend.workspaces(ctx)
	}
	return p, err
}

var lineageField = regexp.MustCompile(`"lineage":\s*"([\w-]*)"`)

// lineageOf reads the header of the state in a saved plan. It returns "" for an encrypted plan.
func lineageOf(file string) string {
	plan, err := zip.OpenReader(file)
	if err != nil {
		return ""
	}
	defer func() { _ = plan.Close() }()
	state, err := plan.Open("tfstate")
	if err != nil {
		return ""
	}
	defer state.Close()
	header, _ := io.ReadAll(io.LimitReader(state, 256))
	if m := lineageField.FindSubmatch(header); m != nil {
		return string(m[1])
	}
	return ""
}
