package runctl

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Reuse says which reads of the cloud the plans of a job may use in place of their own. The zero value allows none.
type Reuse struct {
	Accepts engine.Reads `json:"accepts,omitempty"`
	// Fork is the number of a pull request from a fork, which shares nothing with others.
	Fork int `json:"fork,omitempty"`
}

// WithReuse returns a context whose plans use earlier reads, if the host stores them.
func WithReuse(ctx context.Context, reuse Reuse) context.Context {
	o := From(ctx)
	o.Reuse = reuse
	return With(ctx, o)
}
