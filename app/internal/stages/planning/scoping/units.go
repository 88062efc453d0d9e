package scoping

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// UnitLink is a dependency block of a Terragrunt unit on a declared root.
type UnitLink struct {
	tfscan.Dependency

	Root  string
	Reads []project.Read
}

// linkUnits turns Terragrunt's dependencies into dependencies of components, and reads.
func (s *Scope) linkUnits() {
	s.UnitLinks = map[string][]UnitLink{}
	s.UnitErrs = map[string]error{}
	s.Claims = s.Project.Claims()
	inDir := map[string][]string{}
	roots := slices.DeleteFunc(slices.Collect(maps.Keys(s.Claims)), func(root string) bool { return s.UnitOf(root) == nil })
	slices.Sort(roots)
	for _, root := range roots {
		inDir[s.UnitOf(root).Dir] = append(inDir[s.UnitOf(root).Dir], root)
	}
	for _, root := range roots {
		unit := s.UnitOf(root)
		declared := s.Project.Roots[root]
		s.warnOfUndeclared(root, unit.Stack, inDir)
		problem := unit.Problem
		if declared.Binary != "" && unit.Binary != "" && declared.Binary != unit.Binary {
			problem = fmt.Sprintf(`"binary" is %s, but terraform_binary is %s; remove one of them`, declared.Binary, unit.Binary)
		}
		for _, d := range unit.Dependencies {
			problem = cmp.Or(problem, s.linkUnit(root, d, inDir[d.Dir]))
		}
		if problem != "" {
			s.UnitErrs[root] = repository.Refusef("%s:%d: root %s: %s", declared.File, declared.Line, root, problem)
		}
	}
}

// warnOfUndeclared warns about the units of a Terragrunt stack that no component deploys. stack may be nil.
func (s *Scope) warnOfUndeclared(root string, stack *tfscan.Stack, inDir map[string][]string) {
	if stack == nil {
		return
	}
	if stack.Problem != "" {
		s.warn(s.Claims[root], stack.Problem)
	}
	for _, dir := range stack.Units {
		if inDir[dir] == nil {
			s.warn(s.Claims[root], fmt.Sprintf("%s generates %s, which no component deploys; declare it as a root, for example with chant init", path.Join(stack.Dir, tfscan.StackFile), dir))
		}
	}
}

// linkUnit links a dependency to one of the roots in its directory, or returns why it cannot.
func (s *Scope) linkUnit(root string, d tfscan.Dependency, candidates []string) (problem string) {
	reader := s.Claims[root]
	if near := slices.DeleteFunc(slices.Clone(candidates), func(other string) bool { return !s.inSameEnv(reader, s.Claims[other]) }); len(near) > 0 {
		candidates = near
	}
	usesOutputs := d.All || len(d.Outputs) > 0
	switch {
	case len(candidates) > 1:
		return fmt.Sprintf("%s names %s, which is the directory of roots %s; give each root its own unit", d.Address, d.Dir, strings.Join(candidates, " and "))
	case len(candidates) == 0 && d.HasMocks && usesOutputs:
		return fmt.Sprintf("%s names %s, which no component deploys, so chant cannot tell whether a plan uses mock_outputs; declare it as a root with a component, or remove the mocks", d.Address, d.Dir)
	case len(candidates) == 0:
		s.warn(reader, fmt.Sprintf("%s of root %s names %s, which no component deploys; a change there does not plan %[2]s", d.Address, root, d.Dir))
		return ""
	}
	link := UnitLink{Dependency: d, Root: candidates[0]}
	upstream := s.Claims[candidates[0]]
	if upstream == reader {
		return fmt.Sprintf("%s names root %s of the same component; move one of them to a component of its own", d.Address, link.Root)
	}
	for _, output := range s.unitReads(link) {
		link.Reads = append(link.Reads, project.Read{
			Source: project.FromOutput, Component: upstream, Output: output, Step: stepref.OfRoot(s.Components[reader], root).Index, State: d.Address,
		})
	}
	if !project.Infer(s.Components, reader, upstream, link.Reads) {
		return fmt.Sprintf("%s on %s forms a cycle; remove one of the dependencies", d.Address, upstream)
	}
	if !s.inSameEnv(reader, upstream) {
		s.warnAcross(reader, upstream)
	}
	if !d.OrderOnly {
		s.UnitLinks[root] = append(s.UnitLinks[root], link)
	}
	return ""
}

func (s *Scope) unitReads(link UnitLink) []string {
	from := s.Roots[link.Root]
	plain := lists.Without(from.Outputs, from.Sensitive)
	switch {
	case link.OrderOnly:
		return nil
	case link.All:
		return lists.Union([]string{project.AllOutputs}, link.Merged)
	case len(link.Outputs) > 0 || link.HasMocks:
		return lists.Union(link.Outputs, link.Merged)
	case len(plain) > 0: // Terragrunt fails on a dependency without outputs, so wait for any one
		return plain[:1]
	}
	return []string{project.AllOutputs}
}
