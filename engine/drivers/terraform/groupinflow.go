package terraform

import (
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// passedOn is what the readers of a member get from its plan.
type passedOn struct {
	// changes are the plan's output_changes.
	changes  digest.Value
	isSecret func(output string) bool
	known    []secrets.Secret
}

// passedOnBy is given the member's plan and its reader. declared says which outputs are sensitive.
func passedOnBy(plan digest.Value, r planReader, declared map[string]bool) passedOn {
	isSecret := func(output string) bool {
		return declared[output] || r.exposures != nil && r.exposures().Output(output) == plans.BothExposed
	}
	return passedOn{plan.Get("output_changes"), isSecret, r.secrets}
}

// inflow adds the outputs of the members that m reads, by member, to those from outside the group.
func (m *member) inflow(plan digest.Value, upstream map[string]passedOn) inflow {
	f := newInflow(m.Target, plan, "module."+m.id+".", sync.OnceValue(m.w.tf.modules().references))
	f.Outputs = slices.Clone(f.Outputs)
	for _, read := range m.Reads {
		i := slices.IndexFunc(f.Outputs, func(r engine.Received) bool { return slices.Equal(r.Path, read.Path) })
		if i < 0 {
			i = len(f.Outputs)
			f.Outputs = append(f.Outputs, engine.Received{Name: read.Member + "." + read.Output, Path: read.Path, Secrecy: engine.MaybeSecret})
		}
		f.Outputs[i] = upstream[read.Member].complete(f.Outputs[i], read.Output)
	}
	return f
}

// complete sets the hash and the secrecy of the output at a dot path.
func (p passedOn) complete(r engine.Received, path string) engine.Received {
	output, within, _ := strings.Cut(path, ".")
	value, unknown := p.changes.Get(output).Get("after"), p.changes.Get(output).Get("after_unknown")
	if within != "" {
		value = project.ValueAt(value, within)
		unknown = unknownAt(unknown, within)
	}
	r.Hash = ""
	r.Unknown = anyTrue(unknown)
	if !r.Unknown {
		r.Hash = hashOfValue(value)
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
