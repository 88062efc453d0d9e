package review

import (
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// Upstream has the planned outputs of a group's member, for the members that read them.
type Upstream struct {
	// changes are the plan's output_changes.
	changes  digest.Value
	isSecret func(output string) bool
	known    []secrets.Secret
}

// NewUpstream returns the planned outputs in a member's plan. declared says which outputs are declared sensitive.
func NewUpstream(plan digest.Value, r Reader, declared map[string]bool) Upstream {
	isSecret := func(output string) bool {
		if declared[output] {
			return true
		}
		return r.Exposures != nil && r.Exposures().Output(output) == plans.BothExposed
	}
	return Upstream{plan.Get("output_changes"), isSecret, r.Secrets}
}

// Complete sets the hash and the secrecy of the output at a dot path.
func (p Upstream) Complete(r engine.Received, path string) engine.Received {
	output, within, _ := strings.Cut(path, ".")
	value := p.changes.Get(output).Get("after")
	unknown := p.changes.Get(output).Get("after_unknown")
	if within != "" {
		value = project.ValueAt(value, within)
		unknown = unknownAt(unknown, within)
	}
	r.Hash = ""
	r.Unknown = tfjson.AnyTrue(unknown)
	if !r.Unknown {
		r.Hash = tfjson.Hash(value)
	}
	switch {
	case p.isSecret(output):
		r.Secrecy = engine.Secret
	case len(secrets.Copies(p.known)(value)) > 0:
		r.Secrecy = max(r.Secrecy, engine.MaybeSecret)
	}
	return r
}

// unknownAt follows a dot path, and stops at a part that is wholly unknown.
func unknownAt(unknown digest.Value, path string) digest.Value {
	for step := range strings.SplitSeq(path, ".") {
		if unknown.Kind() == digest.Bool {
			break
		}
		unknown = project.ValueAt(unknown, step)
	}
	return unknown
}
