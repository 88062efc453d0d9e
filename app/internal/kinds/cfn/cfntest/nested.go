package cfntest

import (
	"cmp"
	"slices"
	"strings"
)

const (
	stackType = "AWS::CloudFormation::Stack"
	// placeholder is what a change set has for a child's output, even if the child does not change.
	placeholder = "{{IntrinsicFunction:"
	noChanges   = "The submitted information didn't contain changes. Submit different information to create a change set."
)

// ChildName returns the name of a nested stack.
func ChildName(parent, id string) string { return parent + "-" + id + "-1A2B" }

// child evaluates a nested stack once.
func (e *evaluation) child(id string) *deployment {
	if e.children[id] == nil {
		e.children[id] = &deployment{}
		properties := members(e.root, "Resources", id, "Properties")
		given := map[string]string{}
		for name, n := range members(properties["Parameters"]) {
			given[name] = e.text(n)
		}
		url := e.text(properties["TemplateURL"])
		*e.children[id] = e.state.evaluate(ChildName(e.refs["AWS::StackName"], id), e.state.Objects[url], given, e.executing)
		e.children[id].url = url
	}
	return e.children[id]
}

func (e *evaluation) attribute(name string) string {
	name = strings.ReplaceAll(name, ",", ".")
	id, output, isOutput := strings.Cut(name, ".Outputs.")
	switch {
	case !isOutput:
		return name
	case e.executing:
		return e.child(id).values[output]
	}
	e.read = append(e.read, name)
	return placeholder + name + "}}"
}

// nestSets gives each child a change set. One that fails also fails its parent's.
func (s *State) nestSets(set *changeSet) {
	set.childSets = map[string]string{}
	for _, id := range sorted(set.children) {
		name := ChildName(nameIn(set.stack.id), id)
		child := &changeSet{deployment: *set.children[id], id: s.arn("changeSet", name), stack: cmp.Or(s.Stacks[name], s.newStack(name)), polled: true}
		s.childSets[child.id] = child
		set.childSets[id] = child.id
		s.nestSets(child)
		child.failed = cmp.Or(child.rejected, child.failed)
		if child.failed != "" {
			set.failed = cmp.Or(set.failed, "Nested change set "+child.id+" was not successfully created: Currently in FAILED.")
		} else if child.isEmpty() {
			child.failed = noChanges
		}
	}
}

// canRollBack reports whether the templates of the deployed children are still at their URLs.
func (s *State) canRollBack(d *deployment) bool {
	return !slices.ContainsFunc(d.urls(), func(url string) bool { return s.Objects[url] == "" })
}

func (d *deployment) urls() (all []string) {
	for _, child := range d.children {
		all = append(append(all, child.url), child.urls()...)
	}
	return all
}
