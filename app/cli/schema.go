package cli

import "github.com/chant-bot/chant/app/internal/install/schemas"

// SchemaOptions are those of `chant schema`.
type SchemaOptions struct {
	Name string `arg:"" help:"workspace, config, component, op, trust, server, change-set or plan-summary."`
}

// Schema prints a JSON Schema.
func Schema(h *Host, o SchemaOptions) error {
	text, err := schemas.Get(o.Name)
	if err != nil {
		return Misuse("%v", err)
	}
	_, err = h.Stdout.Write(text)
	return err
}
