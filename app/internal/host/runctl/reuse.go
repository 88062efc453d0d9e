package runctl

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Reuse says which cached results of reading the cloud a job's plans may use, instead of reading it again. The zero value
// allows none.
type Reuse struct {
	Accepts engine.Reads `json:"accepts,omitempty"`
	// Fork is the number of a pull request from a fork, which shares no cached reads with others.
	Fork int `json:"fork,omitempty"`
}

// WithReuse returns a context whose plans use earlier reads, if the host stores them.
func WithReuse(ctx context.Context, reuse Reuse) context.Context {
	o := From(ctx)
	o.Reuse = reuse
	return With(ctx, o)
}
