package scoping

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// stateReader is one terraform_remote_state block of a step.
type stateReader struct {
	*tfscan.RemoteState

	component, root string
	step            int
}

// StateMatch says that a terraform_remote_state block reads the state of a root.
type StateMatch struct {
	Address, Root string
	Only          bool // no instance of the block reads another state
}

// linkRemoteStates turns each terraform_remote_state block into a dependency on the root
// whose state it reads, and into reads of that root's outputs.
func (s *Scope) linkRemoteStates() {
	claims := sync.OnceValue(s.Project.Claims)
	roots := sync.OnceValue(func() stateIndex { return s.indexStates(slices.Sorted(maps.Keys(claims()))) })
	s.StateMatches = map[string][]StateMatch{}
	s.StateReads = map[string][]project.Read{}
	for _, c := range s.Project.Components {
		for _, read := range c.Reads() {
			if s.Components[read.Component] != nil && !s.inSameEnv(c.Name, read.Component) {
				s.warnAcross(c.Name, read.Component)
			}
		}
		for i, step := range c.Steps() {
			if scan := s.Roots[step.RootOf()]; scan != nil && !c.Disabled {
				for _, state := range scan.RemoteStates {
					s.linkReader(stateReader{state, c.Name, step.RootOf(), i}, c.DependsOn, roots(), claims())
				}
			}
		}
	}
}

func (s *Scope) linkReader(r stateReader, dependsOn []string, roots stateIndex, claims map[string]string) {
	for _, location := range r.Locations {
		var matches, possible []string
		for _, root := range roots.candidates(location) {
			switch state := s.Roots[root].State; {
			case !location.MayBe(state):
			case location.Resolved() && state.Resolved():
				matches = append(matches, root)
			default:
				possible = append(possible, root)
			}
		}
		// Prefer roots of the reader's environment. Environments often use the same keys, in buckets whose names are not known here.
		if near := slices.DeleteFunc(slices.Clone(matches), func(root string) bool { return !s.inSameEnv(r.component, claims[root]) }); len(near) > 0 {
			matches = near
		}
		for _, root := range matches {
			s.link(r, claims[root], root, s.outputsRead(r, root))
		}
		if len(matches) == 1 {
			s.StateMatches[r.root] = append(s.StateMatches[r.root], StateMatch{Address: r.Address, Root: matches[0], Only: len(r.Locations) == 1})
		}
		outsideProject := len(possible) == 0 && location.Resolved()
		if len(matches) > 0 || outsideProject {
			continue
		}
		warning := fmt.Sprintf("chant cannot tell which state %s of root %s reads; name the component that owns it in dependsOn of %s", r.Address, r.root, r.component)
		if len(dependsOn) > 0 {
			warning = fmt.Sprintf("chant cannot tell which state %s of root %s reads, and treats it as reading every output of %s", r.Address, r.root, strings.Join(dependsOn, ", "))
			possible = nil
		}
		s.warn(r.component, warning)
		for _, root := range possible {
			s.warn(claims[root], warning)
		}
		for _, upstream := range dependsOn {
			for _, root := range s.Components[upstream].Roots() {
				s.link(r, upstream, root, s.Roots[root].Outputs)
			}
		}
	}
}

// inSameEnv reports whether two components are both in this environment or both outside it.
func (s *Scope) inSameEnv(a, b string) bool {
	return (s.Components[a].Excluded == "") == (s.Components[b].Excluded == "")
}

func (s *Scope) outputsRead(r stateReader, root string) []string {
	declared := s.Roots[root].Outputs
	names, all := r.Outputs()
	if missing := lists.Without(names, declared); len(missing) > 0 && len(r.Locations) == 1 {
		s.warn(r.component, fmt.Sprintf("root %s reads outputs that root %s does not declare: %s", r.root, root, strings.Join(missing, ", ")))
	}
	if all {
		return lists.Union(names, declared)
	}
	// A block that uses no output still fails until the state exists. Depend on any one output, so that the reader
	// waits.
	if plain := lists.Without(declared, s.Roots[root].Sensitive); len(names) == 0 && len(plain) > 0 {
		return plain[:1]
	}
	return names
}

func (s *Scope) link(r stateReader, upstream, root string, outputs []string) {
	if upstream == r.component { // the steps of one component already run in order
		return
	}
	reads := make([]project.Read, len(outputs))
	for i, output := range outputs {
		reads[i] = project.Read{Source: project.FromOutput, Component: upstream, Output: output, Step: r.step, State: r.Address}
	}
	s.StateReads[r.root] = append(s.StateReads[r.root], reads...)
	if _, all := r.Outputs(); all {
		s.StateReads[r.root] = append(s.StateReads[r.root], project.Read{Source: project.FromOutput, Component: upstream, Output: project.AllOutputs})
	}
	switch {
	case !s.inSameEnv(r.component, upstream):
		s.warnAcross(r.component, upstream)
	case !project.Infer(s.Components, r.component, upstream, reads):
		s.warn(r.component, fmt.Sprintf("root %s reads the state of root %s, which forms a cycle; it is applied first and checked again at the end", r.root, root))
	default:
		return
	}
	s.Unordered[r.component] = append(s.Unordered[r.component], upstream)
}

func (s *Scope) warnAcross(reader, upstream string) {
	s.warn(upstream, fmt.Sprintf("%s reads outputs of %s from another environment, and environments apply independently; if those outputs change, apply %[1]s afterwards", reader, upstream))
}

// stateIndex finds roots by the location of their state, so that not every terraform_remote_state block is compared
// with every root.
type stateIndex struct {
	all, unresolved []string
	resolved        map[tfscan.Location][]string
}

// indexStates returns an index of roots, which must be sorted.
func (s *Scope) indexStates(roots []string) stateIndex {
	x := stateIndex{all: roots, resolved: map[tfscan.Location][]string{}}
	for _, root := range roots {
		if scan := s.Roots[root]; scan != nil && scan.State.Resolved() {
			key := scan.State.InAnyStore()
			x.resolved[key] = append(x.resolved[key], root)
		} else {
			x.unresolved = append(x.unresolved, root)
		}
	}
	return x
}

// candidates returns, sorted, a superset of the roots whose state may be at a location.
func (x stateIndex) candidates(at tfscan.Location) []string {
	if !at.Resolved() {
		return x.all
	}
	roots := slices.Concat(x.resolved[at.InAnyStore()], x.unresolved)
	slices.Sort(roots)
	return roots
}
