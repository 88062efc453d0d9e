package planning

import (
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// exportedName is a name that steps of one kind share.
type exportedName struct{ kind, name string }

// linkImports turns each import of a name that another step exports into a read of its output.
func (s *scope) linkImports() {
	exporters := map[exportedName][]StepRef{}
	var steps []StepRef
	for _, c := range s.project.Components {
		for _, ref := range StepsOf(c) {
			if inputs := s.steps[ref.id()]; inputs != nil && !c.Disabled {
				steps = append(steps, ref)
				for name := range inputs.links.Exports {
					key := exportedName{ref.Step().Kind, name}
					exporters[key] = append(exporters[key], ref)
				}
			}
		}
	}
	for _, ref := range steps {
		for _, name := range s.steps[ref.id()].links.Imports {
			for _, from := range s.visibleTo(ref, exporters[exportedName{ref.Step().Kind, name}]) {
				s.linkImport(ref, from, name)
			}
		}
	}
	s.markStepSecrets(slices.Collect(maps.Values(s.components)), s.secretReaders)
}

// visibleTo returns the exporters in a reader's scope or, if there are none, those that may be in it.
func (s *scope) visibleTo(reader StepRef, exporters []StepRef) []StepRef {
	var same, possible []StepRef
	for _, from := range exporters {
		switch a, b := s.steps[reader.id()].links.Scope, s.steps[from.id()].links.Scope; {
		case reader == from || !s.together(reader.Component.Name, from.Component.Name):
		case a == b:
			same = append(same, from)
		case a == "" || b == "":
			possible = append(possible, from)
		}
	}
	if len(same) > 0 {
		return same
	}
	return possible
}

// markStepSecrets adds the members that read an output which is declared sensitive, where the
// reader or the source is not a root.
func (s *scanned) markStepSecrets(components []*project.Component, readers map[string]secretRoutes) {
	if len(s.steps) == 0 {
		return
	}
	steps := map[string][]StepRef{}
	for _, c := range components {
		steps[c.Name] = StepsOf(c)
	}
	for _, ref := range slices.Concat(slices.Collect(maps.Values(steps))...) {
		for _, read := range ref.outputReads() {
			sources, prefix := steps[read.Component], ""
			if phase, ok := strings.CutPrefix(read.Component, phasePrefix); ok {
				sources, prefix = ref.stepsOfPhase(phase), "outputs."
			}
			for _, from := range sources {
				var sensitive []string
				if step := s.steps[from.id()]; step != nil {
					sensitive = step.links.Sensitive
				} else if root := s.roots[from.Step().RootOf()]; root != nil && s.steps[ref.id()] != nil {
					sensitive = root.Sensitive
				}
				if slices.ContainsFunc(sensitive, func(name string) bool { return strings.HasPrefix(read.Output+".", prefix+name+".") }) {
					readers[ref.Member()] |= throughVariable
				}
			}
		}
	}
}

func (s *scope) linkImport(reader, from StepRef, name string) {
	step, inputs, exports := reader.Step(), s.steps[reader.id()], s.steps[from.id()].links
	read := project.Read{
		Source: project.FromOutput, Component: from.Component.Name, Output: exports.Exports[name],
		Path: []string{kinds.ImportPath, name}, Step: reader.Index, Line: step.Line,
	}
	switch {
	case reader.Component == from.Component:
		inputs.err = failure.Refusef("%s:%d: this step imports %s from another step of its component; move one of them to a component of its own", step.File, step.Line, name)
	case !project.Infer(s.components, reader.Component.Name, read.Component, []project.Read{read}):
		inputs.err = failure.Refusef("%s:%d: importing %s from %s forms a cycle; remove one of the dependencies", step.File, step.Line, name, read.Component)
	}
}

// missingImports returns the imports of a step that have no value.
func (u upstream) missingImports(ref StepRef) []project.Read {
	return slices.DeleteFunc(ref.outputReads(), func(read project.Read) bool {
		value, _ := u.lookup(read.Component, read.Output)
		return len(read.Path) == 0 || read.Path[0] != kinds.ImportPath || !value.IsAbsent()
	})
}

func (in PlanInput) linksOf(s *scanned, ref StepRef) kinds.Links {
	kind, _ := in.kinds.Of(ref.Step())
	values, unresolved, err := project.Resolve(ref.Step(), project.Inputs{Env: in.Env.Name, Vars: in.Env.Vars})
	if err != nil || kind.Links == nil {
		return kinds.Links{}
	}
	for _, read := range unresolved { // absent would mean that a default applies
		field, members := values[read.Path[0]], map[string]digest.Value{}
		if values[read.Path[0]] = digest.NullValue(); field.Kind() == digest.Object {
			for i, key := range field.Keys() {
				members[key] = field.At(i)
			}
			members[read.Path[1]] = digest.NullValue()
			values[read.Path[0]] = digest.ObjectOf(members)
		}
	}
	return kind.Links(os.DirFS(s.checkout.Dir), s.project.Dir, ref.Member(), values)
}
