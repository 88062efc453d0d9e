package upstream

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// Inflow describes the upstream outputs that a root receives, and whether each may be secret. It is nil for a step that
// is not a root.
func Inflow(s *scoping.Scope, ref stepref.Ref, u Values) *engine.Inflow {
	scan := s.Roots[ref.Step().RootOf()]
	if scan == nil {
		return nil
	}
	inflow := &engine.Inflow{SecretVariables: s.SecretReaders[ref.Member()]&scoping.ThroughVariable != 0}
	for _, read := range ref.OutputReads() {
		if scoping.RouteOf(read) == scoping.ThroughVariable {
			inflow.Outputs = append(inflow.Outputs, received(s, read, scan.Unit, u)...)
		}
	}
	for _, state := range scan.RemoteStates {
		inflow.Outputs = append(inflow.Outputs, outputsOfState(s, ref.Step().RootOf(), state, u)...)
	}
	return inflow
}

// received describes an output that enters through a variable or a Terragrunt dependency. unit may be nil.
func received(s *scoping.Scope, read project.Read, unit *tfscan.Unit, u Values) (all []engine.Received) {
	r := engine.Received{Name: InputName(read.Component, read.Output), Secrecy: secrecyOf(s, read.Component, read.Output, u)}
	r.StandIns = u.standIns(read.Component, read.Output)
	if value, _ := u.Lookup(read.Component, read.Output); u.Errs[read.Component] == nil {
		r.Hash = run.StateRead(read.Component, read.Output, value, true).Hash
	}
	if len(read.Path) > 1 && read.Path[0] == "vars" {
		r.Path = read.Path[1:]
	}
	if read.State == "" || unit == nil || !unit.OnlyInputs {
		return []engine.Received{r}
	}
	for _, input := range unit.OpenInputs {
		r.Path = []string{input}
		all = append(all, r)
	}
	return all
}

// outputsOfState describes the outputs of a terraform_remote_state block. It returns none unless each instance of the
// block is known to read the state of one root.
func outputsOfState(s *scoping.Scope, reader string, state *tfscan.RemoteState, u Values) (all []engine.Received) {
	secrecy := map[string]engine.Secrecy{}
	standIns := map[string]standin.Set{}
	for _, root := range rootsReadBy(s, reader, state) {
		for _, output := range s.Roots[root].Outputs {
			secrecy[output] = max(secrecy[output], secrecyOf(s, s.Claims[root], output, u))
			standIns[output] = append(standIns[output], u.standIns(s.Claims[root], output)...)
		}
	}
	for _, output := range slices.Sorted(maps.Keys(secrecy)) {
		all = append(all, engine.Received{State: state.Address, Output: output, Secrecy: secrecy[output], StandIns: standIns[output]})
	}
	return all
}

// standIns returns the stand-ins in the outputs of a component that a path reads.
func (u Values) standIns(component, path string) (all standin.Set) {
	for _, name := range u.outputsAt(component, path) {
		all = append(all, u.Outputs[component][name].StandIns...)
	}
	return all
}

// outputsAt returns the names of the outputs of a component that a path reads, sorted.
func (u Values) outputsAt(component, path string) []string {
	wanted, _, _ := strings.Cut(path, ".")
	names := slices.Sorted(maps.Keys(u.Outputs[component]))
	return slices.DeleteFunc(names, func(name string) bool { return name != wanted && wanted != project.AllOutputs })
}

// Received returns the outputs that a step reads from the states of other roots, by component.output. It leaves out
// those that are or contain a secret.
func (u Values) Received(ref stepref.Ref) map[string]digest.Value {
	values := map[string]digest.Value{}
	for _, read := range ref.OutputReads() {
		for _, name := range u.outputsAt(read.Component, read.Output) {
			if value, secret := u.LookupAsText(read.Component, name); read.State != "" && !secret {
				values[InputName(read.Component, name)] = value
			}
		}
	}
	return values
}

// rootsReadBy returns the roots whose states a terraform_remote_state block reads, or nil if it may also read another
// state.
func rootsReadBy(s *scoping.Scope, reader string, state *tfscan.RemoteState) (roots []string) {
	for _, match := range s.StateMatches[reader] {
		if match.Address == state.Address {
			roots = append(roots, match.Root)
		}
	}
	if len(roots) < len(state.Locations) {
		return nil
	}
	return roots
}

func secrecyOf(s *scoping.Scope, component, output string, u Values) engine.Secrecy {
	if _, sensitive := u.Lookup(component, output); sensitive || declaresSensitive(s, component, output) {
		return engine.Secret
	}
	if _, repeats := u.LookupAsText(component, output); repeats || u.Errs[component] != nil || mayReadSecret(s, component, map[string]bool{}) {
		return engine.MaybeSecret
	}
	return engine.Plain
}

func declaresSensitive(s *scoping.Scope, component, output string) bool {
	name, _, _ := strings.Cut(output, ".")
	declares := func(ref stepref.Ref) bool {
		var sensitive []string
		if root := s.Roots[ref.Step().RootOf()]; root != nil {
			sensitive = root.Sensitive
		} else if step := s.Steps[ref.ID()]; step != nil {
			sensitive = step.Links.Sensitive
		}
		includesOne := name == project.AllOutputs && len(sensitive) > 0
		return includesOne || slices.Contains(sensitive, name)
	}
	c := s.Components[component]
	return c != nil && slices.ContainsFunc(stepref.All(c), declares)
}

// mayReadSecret reports whether a secret can reach a component. Terraform would not mark the outputs that derive from
// it as sensitive.
func mayReadSecret(s *scoping.Scope, component string, seen map[string]bool) bool {
	c := s.Components[component]
	if c == nil || seen[component] {
		return c == nil
	}
	seen[component] = true
	for _, ref := range stepref.All(c) {
		if s.SecretReaders[ref.Member()] != 0 || readsForeignState(s, ref.Step().RootOf()) {
			return true
		}
	}
	return slices.ContainsFunc(c.Reads(), func(read project.Read) bool { return mayReadSecret(s, read.Component, seen) })
}

func readsForeignState(s *scoping.Scope, root string) bool {
	scan := s.Roots[root]
	return scan != nil && slices.ContainsFunc(scan.RemoteStates, func(state *tfscan.RemoteState) bool { return rootsReadBy(s, root, state) == nil })
}
