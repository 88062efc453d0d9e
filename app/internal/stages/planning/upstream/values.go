// Package upstream has the outputs that a step reads from other steps, and tracks which of them may be secret.
package upstream

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// MissingImports returns the imports of a step that have no value.
func (u Values) MissingImports(ref stepref.Ref) []project.Read {
	return slices.DeleteFunc(ref.OutputReads(), func(read project.Read) bool {
		value, _ := u.Lookup(read.Component, read.Output)
		return len(read.Path) == 0 || read.Path[0] != kinds.ImportPath || !value.IsAbsent()
	})
}

// Outputs are those of one step, phase or component, by name.
type Outputs = map[string]engine.Output

// Values holds outputs, and the errors from reading them. The keys are names of components, or of phases after
// stepref.PhasePrefix.
type Values struct {
	Outputs map[string]Outputs
	Errs    map[string]error
}

// Lookup follows a dot path into the outputs of a component or a phase.
func (u Values) Lookup(from, path string) (value digest.Value, sensitive bool) {
	outs := u.Outputs[from]
	if strings.HasPrefix(from, stepref.PhasePrefix) {
		for name, out := range outs {
			included := path == "outputs" || strings.HasPrefix(path+".", "outputs."+name+".")
			if out.Sensitive && included {
				sensitive = true
			}
		}
		return project.ValueAt(phaseValue(outs), path), sensitive
	}
	if path == project.AllOutputs && len(outs) > 0 {
		for _, out := range outs {
			sensitive = sensitive || out.Sensitive
		}
		return digest.ObjectOf(PlainValues(outs)), sensitive
	}
	name, _, _ := strings.Cut(path, ".")
	return project.ValueAt(digest.ObjectOf(PlainValues(outs)), path), outs[name].Sensitive
}

// LookupAsText is Lookup for callers that display the value. It also reports a value as sensitive if that contains a
// secret.
func (u Values) LookupAsText(from, path string) (value digest.Value, sensitive bool) {
	value, sensitive = u.Lookup(from, path)
	for _, out := range u.Outputs[from] {
		if !out.Repeats.IsAbsent() && containsSecret(value, []digest.Value{out.Repeats}) {
			sensitive = true
		}
	}
	return value, sensitive
}

// Resolve replaces a step's references by their values, and returns those that have none.
func (u Values) Resolve(step project.Step, env project.Env) (map[string]digest.Value, []project.Read, error) {
	in := project.Inputs{Outputs: map[string]map[string]digest.Value{}, Phases: map[string]digest.Value{}, Env: env.Name, Vars: env.Vars}
	for name, outs := range u.Outputs {
		if phase, ok := strings.CutPrefix(name, stepref.PhasePrefix); ok {
			in.Phases[phase] = phaseValue(outs)
		} else {
			in.Outputs[name] = PlainValues(outs)
		}
	}
	return stepref.Resolve(step, in)
}

func phaseValue(outs Outputs) digest.Value {
	return digest.ObjectOf(map[string]digest.Value{"outputs": digest.ObjectOf(PlainValues(outs))})
}

// PlainValues returns the values of outputs, without their sensitivity.
func PlainValues(outs Outputs) map[string]digest.Value {
	values := make(map[string]digest.Value, len(outs))
	for name, out := range outs {
		values[name] = out.Value
	}
	return values
}

// Reads lists the values that a step is planned with, for the apply to compare.
func (u Values) Reads(ref stepref.Ref) []run.InputRead {
	var out []run.InputRead
	for _, read := range ref.OutputReads() {
		value, sensitive := u.LookupAsText(read.Component, read.Output)
		switch {
		case read.State == "":
			out = append(out, run.PlannedRead(read.Component, read.Output, value, sensitive))
		case u.Errs[read.Component] == nil:
			out = append(out, run.StateRead(read.Component, read.Output, value, sensitive))
		}
	}
	return out
}

// InputName is how messages and approvals refer to an output of a component.
func InputName(component, output string) string { return component + "." + output }
