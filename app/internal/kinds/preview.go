package kinds

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Previewer is a Driver that can plan a step while some of its inputs have no value. It is optional: only
// CloudFormation can.
type Previewer interface {
	// Preview plans with stand-ins, and marks every attribute that one reaches as Unknown. The
	// result is never applied, and must cover the plan made with any real values.
	//
	// Each read's Path is its place inside a field of t.Input, where an old value may remain,
	// or ImportPath and an imported name.
	Preview(ctx context.Context, t engine.Target, unknown []project.Read, sink engine.Sink) (engine.Planned, error)
}

// ErrNoPreview leaves the step without a plan until its inputs are known. Wrap it with the reason, which the reviewer
// sees.
var ErrNoPreview = errors.New("not previewed")

// ImportPath starts the Path of a read that comes from Links.Imports.
const ImportPath = "<import>"

// Links are the names through which steps of one kind share values, apart from their fields.
// In the input that Kind.Links receives, a value that waits for an upstream output is null.
type Links struct {
	// Scope is where the names are visible, such as a region. Empty is the default, which may be any.
	Scope string
	// Exports maps a name to the output that has its value.
	Exports map[string]string
	Imports []string
	// Sensitive lists the outputs that will be sensitive, so that a preview hides what its real plan will.
	Sensitive []string
}
