package scoping

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// exportedName is a name that one step exports and others of its kind can import, such as a CloudFormation export.
type exportedName struct{ kind, name string }

// linkImports turns each import of a name that another step exports into a read of its output.
func (s *Scope) linkImports() {
	exporters := map[exportedName][]stepref.Ref{}
	var steps []stepref.Ref
	for _, c := range s.Project.Components {
		for _, ref := range stepref.All(c) {
			if inputs := s.Steps[ref.ID()]; inputs != nil && !c.Disabled {
				steps = append(steps, ref)
				for name := range inputs.Links.Exports {
					key := exportedName{ref.Step().Kind, name}
					exporters[key] = append(exporters[key], ref)
				}
			}
		}
	}
	for _, ref := range steps {
		for _, name := range s.Steps[ref.ID()].Links.Imports {
			for _, from := range s.visibleTo(ref, exporters[exportedName{ref.Step().Kind, name}]) {
				s.linkImport(ref, from, name)
			}
		}
	}
	markStepSecrets(s.Scan, slices.Collect(maps.Values(s.Components)), s.SecretReaders)
}

// visibleTo returns the exporters that deploy to the same place as a reader, such as its region. If there are none, it
// returns those for which that is not known.
func (s *Scope) visibleTo(reader stepref.Ref, exporters []stepref.Ref) []stepref.Ref {
	var same, possible []stepref.Ref
	for _, from := range exporters {
		switch a, b := s.Steps[reader.ID()].Links.Scope, s.Steps[from.ID()].Links.Scope; {
		case reader == from || !s.inSameEnv(reader.Component.Name, from.Component.Name):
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

func (s *Scope) linkImport(reader, from stepref.Ref, name string) {
	step := reader.Step()
	inputs := s.Steps[reader.ID()]
	exports := s.Steps[from.ID()].Links
	read := project.Read{
		Source: project.FromOutput, Component: from.Component.Name, Output: exports.Exports[name],
		Path: []string{kinds.ImportPath, name}, Step: reader.Index, Line: step.Line,
	}
	switch {
	case reader.Component == from.Component:
		inputs.Err = repository.Refusef("%s:%d: this step imports %s from another step of its component; move one of them to a component of its own", step.File, step.Line, name)
	case !project.Infer(s.Components, reader.Component.Name, read.Component, []project.Read{read}):
		inputs.Err = repository.Refusef("%s:%d: importing %s from %s forms a cycle; remove one of the dependencies", step.File, step.Line, name, read.Component)
	}
}
