package planning

import (
	"slices"
	"strings"
)

// OutputNames returns the outputs that a step's code declares, sorted. known is false if it may have others.
func OutputNames(s *Session, ref StepRef) (names []string, known bool) {
	root := ref.Step().RootOf()
	scan := s.in.scope.roots[root]
	if scan == nil {
		return nil, false
	}
	remote := scan.Unit != nil && scan.Unit.Remote
	known = !remote && scan.Unparsed == "" && scan.OverLimit == "" && !s.in.Project.Roots[root].Hooks.Any()
	return slices.Compact(slices.Clone(scan.Outputs)), known
}

// MembersReadBy returns the members whose outputs a step reads, sorted.
func MembersReadBy(s *Session, ref StepRef) (members []string) {
	for _, link := range s.in.scope.units[ref.Step().RootOf()] {
		if c := s.components[s.in.scope.claims[link.root]]; c != nil {
			members = append(members, stepOf(c, link.root).Member())
		}
	}
	for _, read := range slices.Concat(ref.Component.Reads(), ref.outputReads()) {
		sources := StepsOf(s.components[read.Component])
		if phase, own := strings.CutPrefix(read.Component, phasePrefix); own {
			sources = ref.stepsOfPhase(phase)
		} else if read.Step != ref.Index {
			continue
		}
		sources = slices.DeleteFunc(slices.Clone(sources), StepRef.IsGate)
		output, _, _ := strings.Cut(strings.TrimPrefix(read.Output, "outputs."), ".")
		declaring := slices.DeleteFunc(slices.Clone(sources), func(from StepRef) bool {
			names, _ := OutputNames(s, from)
			return !slices.Contains(names, output)
		})
		if len(declaring) > 0 {
			sources = declaring
		}
		for _, from := range sources {
			members = append(members, from.Member())
		}
	}
	slices.Sort(members)
	return slices.Compact(members)
}
