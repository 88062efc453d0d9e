package planning

import (
	"os"
	"slices"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/kinds"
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
			for _, from := range exporters[exportedName{ref.Step().Kind, name}] {
				s.linkImport(ref, from, name)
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
	case reader == from || inputs.links.Scope != exports.Scope:
	case reader.Component == from.Component:
		inputs.err = failure.Refusef("%s:%d: this step imports %s from another step of its component; move one of them to a component of its own", step.File, step.Line, name)
	case !s.together(reader.Component.Name, read.Component):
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
	values, _, err := project.Resolve(ref.Step(), project.Inputs{Env: in.Env.Name, Vars: in.Env.Vars})
	if err != nil || kind.Links == nil {
		return kinds.Links{}
	}
	return kind.Links(os.DirFS(s.checkout.Dir), s.project.Dir, ref.Member(), values)
}
