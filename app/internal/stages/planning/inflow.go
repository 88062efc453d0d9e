package planning

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// inflow returns Target.Inflow, which is nil for a step that is not a root.
func (s *scope) inflow(ref StepRef, u upstream) *engine.Inflow {
	scan := s.roots[ref.Step().RootOf()]
	if scan == nil {
		return nil
	}
	inflow := &engine.Inflow{SecretVariables: s.secretReaders[ref.Member()]&throughVariable != 0}
	for _, read := range ref.outputReads() {
		if routeOf(read) == throughVariable {
			inflow.Outputs = append(inflow.Outputs, s.received(read, scan.Unit, u)...)
		}
	}
	for _, state := range scan.RemoteStates {
		inflow.Outputs = append(inflow.Outputs, s.outputsOfState(ref.Step().RootOf(), state, u)...)
	}
	return inflow
}

// received describes an output that enters through a variable or a Terragrunt dependency. unit may be nil.
func (s *scope) received(read project.Read, unit *tfscan.Unit, u upstream) (all []engine.Received) {
	r := engine.Received{Name: inputName(read.Component, read.Output), Secrecy: s.secrecyOf(read.Component, read.Output, u)}
	if value, _ := u.lookup(read.Component, read.Output); u.errs[read.Component] == nil {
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

// outputsOfState returns nothing unless each instance of a block is known to read the state of one root.
func (s *scope) outputsOfState(reader string, state *tfscan.RemoteState, u upstream) (all []engine.Received) {
	secrecy := map[string]engine.Secrecy{}
	for _, root := range s.rootsReadBy(reader, state) {
		for _, output := range s.roots[root].Outputs {
			secrecy[output] = max(secrecy[output], s.secrecyOf(s.claims[root], output, u))
		}
	}
	for _, output := range slices.Sorted(maps.Keys(secrecy)) {
		all = append(all, engine.Received{State: state.Address, Output: output, Secrecy: secrecy[output]})
	}
	return all
}

// rootsReadBy returns those whose states a block reads, or nil if it may read another state.
func (s *scope) rootsReadBy(reader string, state *tfscan.RemoteState) (roots []string) {
	for _, match := range s.matched[reader] {
		if match.address == state.Address {
			roots = append(roots, match.root)
		}
	}
	if len(roots) < len(state.Locations) {
		return nil
	}
	return roots
}

func (s *scope) secrecyOf(component, output string, u upstream) engine.Secrecy {
	if _, sensitive := u.lookup(component, output); sensitive || s.declaresSensitive(component, output) {
		return engine.Secret
	}
	if _, repeats := u.lookupAsText(component, output); repeats || u.errs[component] != nil || s.mayReadSecret(component, map[string]bool{}) {
		return engine.MaybeSecret
	}
	return engine.Plain
}

func (s *scope) declaresSensitive(component, output string) bool {
	name, _, _ := strings.Cut(output, ".")
	declares := func(ref StepRef) bool {
		var sensitive []string
		if root := s.roots[ref.Step().RootOf()]; root != nil {
			sensitive = root.Sensitive
		} else if step := s.steps[ref.id()]; step != nil {
			sensitive = step.links.Sensitive
		}
		return slices.Contains(sensitive, name) || name == project.AllOutputs && len(sensitive) > 0
	}
	c := s.components[component]
	return c != nil && slices.ContainsFunc(StepsOf(c), declares)
}

// mayReadSecret reports whether a secret can reach a component, whose outputs then lack its mark.
func (s *scope) mayReadSecret(component string, seen map[string]bool) bool {
	c := s.components[component]
	if c == nil || seen[component] {
		return c == nil
	}
	seen[component] = true
	for _, ref := range StepsOf(c) {
		if s.secretReaders[ref.Member()] != 0 || s.readsForeignState(ref.Step().RootOf()) {
			return true
		}
	}
	return slices.ContainsFunc(c.Reads(), func(read project.Read) bool { return s.mayReadSecret(read.Component, seen) })
}

func (s *scope) readsForeignState(root string) bool {
	scan := s.roots[root]
	return scan != nil && slices.ContainsFunc(scan.RemoteStates, func(state *tfscan.RemoteState) bool { return s.rootsReadBy(root, state) == nil })
}

// noteUncomparable marks a plan that only its own gate can approve, or warns of that in an earlier plan.
func (p *planner) noteUncomparable(plan *engine.Planned) {
	inputs := plan.Evidence.Uncomparable()
	if len(inputs) == 0 {
		return
	}
	if p.in.KeepTrees {
		plan.Evidence.AtGate = true
		return
	}
	why := "without CHANT_COMPARE_KEY, chant cannot compare a value that may be secret"
	if inputs[0].Unread {
		why = "chant cannot read its value yet"
	}
	warning := "An approval of this plan will not cover its apply: " + strings.ReplaceAll(inputs[0].Describe(), "`", "") + ", and " + why + "."
	if !slices.Contains(plan.Warnings, warning) {
		plan.Warnings = append(slices.Clip(plan.Warnings), warning)
	}
}
