package cfn

import (
	"slices"
	"strings"
)

// outputPrefix starts the attribute through which a parent reads a child's output.
const outputPrefix = "Outputs."

// secrecy follows NoEcho parameters through a template and its children. CloudFormation masks them only
// in the parameters of the stack that declares them.
type secrecy struct {
	*template

	secret []string // parameters
	nested map[string]*secrecy
}

func secrecyOf(t *template, inherited ...string) *secrecy {
	return &secrecy{template: t, secret: append(t.noEcho(), inherited...), nested: map[string]*secrecy{}}
}

func (s *secrecy) child(id string) *secrecy {
	if known := s.nested[id]; known != nil {
		return known
	}
	s.nested[id] = secrecyOf(&template{}) // ends a cycle
	if t := s.children[id]; t != nil {
		s.nested[id] = secrecyOf(t, slices.DeleteFunc(t.parameters().Keys(), func(name string) bool { return !s.passes(id, name) })...)
	}
	return s.nested[id]
}

// passes reports whether a child's parameter may get a secret.
func (s *secrecy) passes(id, name string) bool {
	resource := s.Get(resourcesKey).Get(id)
	if resource.IsAbsent() { // a transform generates it
		return len(s.secret) > 0
	}
	return s.reaches(argumentOf(resource, name))
}

// argumentOf returns the expression that decides one parameter of a nested stack.
func argumentOf(resource value, name string) value {
	if arguments := argumentsOf(resource); !isBlock(arguments) {
		return arguments
	}
	return argumentsOf(resource).Get(name)
}

func (s *secrecy) reaches(v value) bool {
	return slices.ContainsFunc(referencesIn(v), func(r reference) bool {
		output, isOutput := strings.CutPrefix(r.attribute, outputPrefix)
		return slices.Contains(s.secret, r.name) || isOutput && s.child(r.name).hides(output)
	})
}

// hides reports whether an output is sensitive. An output that a transform generates counts as sensitive if any declared
// one is.
func (s *secrecy) hides(output string) bool {
	if declared := s.Get(outputsKey).Get(output); !declared.IsAbsent() {
		return s.reaches(declared)
	}
	return s.reaches(s.Get(outputsKey))
}

// outputs lists the sensitive outputs, with those of the children.
func (s *secrecy) outputs() []string {
	names := slices.DeleteFunc(s.Get(outputsKey).Keys(), func(name string) bool { return !s.hides(name) })
	for _, id := range keysOf(s.children, nil) {
		for _, name := range s.child(id).outputs() {
			names = append(names, id+separator+name)
		}
	}
	return names
}

// feedsSecrets lists the parameters that a template passes on to a NoEcho parameter.
func (t *template) feedsSecrets() (names []string) {
	for id, child := range t.children {
		for _, name := range child.concealed() {
			names = append(names, references(argumentOf(t.Get(resourcesKey).Get(id), name))...)
		}
	}
	return names
}

// concealed lists the parameters whose values a parent's entry must not show.
func (t *template) concealed() []string { return append(t.noEcho(), t.feedsSecrets()...) }
