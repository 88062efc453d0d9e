package terraform

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

var _ engine.Validator = (*Driver)(nil)

// Validate implements engine.Validator.
func (d *Driver) Validate(ctx context.Context, t engine.Target) error {
	w, err := d.opener.open(ctx, t)
	if err != nil {
		return err
	}
	defer w.close()
	if err := w.backend.init(ctx, nil); err != nil {
		return err
	}
	if err := w.guard().unpushed(ctx); err != nil {
		return err
	}
	_, err = w.tf.succeed(ctx, call{args: []string{"validate", "-no-color"}})
	return err
}
