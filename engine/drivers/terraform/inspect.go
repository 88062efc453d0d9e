package terraform

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

var _ engine.Inspector = (*Driver)(nil)

// Inspect implements engine.Inspector.
func (d *Driver) Inspect(ctx context.Context, t engine.Target) (p engine.Planned, err error) {
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return p, err
	}
	defer w.Close()
	if err := w.Backend.Init(ctx, nil); err != nil {
		return p, err
	}
	p.State, err = w.Backend.Location()
	if err != nil || w.TF.IsStateless() {
		return p, err
	}
	var state digest.Value
	if err = w.Guard().Check(ctx); err == nil && !w.Backend.NewWorkspace {
		state, err = w.Backend.Pull(ctx)
	}
	if err != nil {
		return p, err
	}
	p.Stored = plans.StoredIn(state)
	if t.ListWorkspaces && w.Backend.ListsWorkspaces() {
		p.Stored.Workspaces, err = w.Backend.Workspaces(ctx)
	}
	return p, err
}

// Place initialises a root and returns the location of its state. It returns "" if init fails, because another
// root may have to create the backend first.
func (d *Driver) Place(ctx context.Context, t engine.Target) (string, error) {
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return "", err
	}
	defer w.Close()
	err = w.Backend.InitUnchecked(ctx, nil)
	if _, told := errors.AsType[*engine.Told](err); told {
		return "", nil
	}
	if err == nil {
		err = w.Backend.CheckState()
	}
	if err != nil {
		return "", err
	}
	return w.Backend.Location()
}
