package planning

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
)

// OutputNames returns the outputs that a step's code declares, sorted. known is false if it may have others.
func OutputNames(s *Session, ref stepref.Ref) (names []string, known bool) {
	root := ref.Step().RootOf()
	scan := s.Scope.Roots[root]
	if scan == nil {
		return nil, false
	}
	remote := scan.Unit != nil && scan.Unit.Remote
	known = !remote && scan.Unparsed == "" && scan.OverLimit == "" && !s.in.Project.Roots[root].Hooks.Any()
	return slices.Compact(slices.Clone(scan.Outputs)), known
}

// MembersReadBy returns the members whose outputs a step reads, sorted.
func MembersReadBy(s *Session, ref stepref.Ref) (members []string) {
	for _, link := range s.Scope.UnitLinks[ref.Step().RootOf()] {
		if c := s.components[s.Scope.Claims[link.Root]]; c != nil {
			members = append(members, stepref.OfRoot(c, link.Root).Member())
		}
	}
	for _, read := range slices.Concat(ref.Component.Reads(), ref.OutputReads()) {
		sources := stepref.All(s.components[read.Component])
		if phase, own := strings.CutPrefix(read.Component, stepref.PhasePrefix); own {
			sources = ref.StepsOfPhase(phase)
		} else if read.Step != ref.Index {
			continue
		}
		sources = slices.DeleteFunc(slices.Clone(sources), stepref.Ref.IsGate)
		output, _, _ := strings.Cut(strings.TrimPrefix(read.Output, "outputs."), ".")
		declaring := slices.DeleteFunc(slices.Clone(sources), func(from stepref.Ref) bool {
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
