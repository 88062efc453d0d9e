package terraform

import (
	"context"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

var _ engine.Validator = (*Driver)(nil)

// Validate implements engine.Validator.
func (d *Driver) Validate(ctx context.Context, t engine.Target) error {
	w, err := d.opener.Open(ctx, t)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := w.Backend.Init(ctx, nil); err != nil {
		return err
	}
	if err := w.Guard().Check(ctx); err != nil {
		return err
	}
	_, err = w.TF.Succeed(ctx, sandbox.Call{Args: []string{"validate", "-no-color"}})
	return err
}
