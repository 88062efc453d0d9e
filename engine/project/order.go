package project

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// CheckDependencies refuses two components with one name, a dependency that is not declared, and a cycle. The error is
// Problems. It takes linear time.
func CheckDependencies(components []*Component) error {
	return dependencyProblems(components).Err()
}

func dependencyProblems(components []*Component) Problems {
	byName := make(map[string]int, len(components))
	var ps Problems
	for i, c := range components {
		first, dup := byName[c.Name]
		if !dup {
			byName[c.Name] = i
		}
		if !dup || ps.Full() {
			continue
		}
		ps = append(ps, Problem{Code: CodeProjectInvalid, File: c.File, Line: c.Line, Field: "name",
			Message: fmt.Sprintf("component %q is declared in %s too", c.Name, components[first].File),
			Next:    "rename one of them"})
	}
	names := sync.OnceValue(func() []string { return slices.Sorted(maps.Keys(byName)) })
	edges := make([][]int, len(components))
	for i, c := range components {
		deps := c.Dependencies()
		edges[i] = make([]int, 0, len(deps))
		for _, dep := range deps {
			if j, known := byName[dep]; known {
				edges[i] = append(edges[i], j)
			} else if !ps.Full() {
				ps = append(ps, unknownDependency(c, dep, names()))
			}
		}
	}
	if len(ps) > 0 {
		return ps
	}
	if cycle := findCycle(components, edges); cycle != nil {
		c := components[byName[cycle[0]]]
		return Problems{{Code: CodeProjectInvalid, File: c.File, Line: c.dependencyLine(cycle[1]), Field: "dependsOn",
			Message: "components depend on each other in a cycle: " + arrows(cycle),
			Next:    "remove one of these dependencies"}}
	}
	return nil
}

func unknownDependency(c *Component, dep string, declared []string) Problem {
	next := "declare it or remove the dependency"
	if s := closest(dep, declared); s != "" {
		next = fmt.Sprintf("did you mean %q?", s)
	}
	return Problem{Code: CodeProjectInvalid, File: c.File, Line: c.dependencyLine(dep), Field: "dependsOn",
		Message: fmt.Sprintf("component %q depends on %q, which is not declared in this project", c.Name, dep),
		Next:    next}
}

// dependencyLine is where the component names dep: in dependsOn, else in the
// first reference to it, else the component itself.
func (c *Component) dependencyLine(dep string) int {
	if list := c.Node.Get("dependsOn"); list != nil {
		for _, item := range list.Items {
			if item.Text == dep {
				return item.Line
			}
		}
	}
	for _, r := range c.refs {
		if r.Component == dep && r.Source != FromPhase {
			return r.Line
		}
	}
	return c.Line
}

// arrows formats a path of names, without its middle if it is long.
func arrows(names []string) string {
	const most = 20
	if len(names) > most {
		return fmt.Sprintf("%s -> (%d more) -> %s", strings.Join(names[:most-1], " -> "), len(names)-most, names[len(names)-1])
	}
	return strings.Join(names, " -> ")
}

// findCycle walks dependencies depth first without recursion, in name order so
// that the cycle named is the same every time. The path starts and ends with
// the same name.
func findCycle(components []*Component, edges [][]int) []string {
	var starts []int
	for i := range components {
		if len(edges[i]) > 0 { // only a component with dependencies can start a cycle
			starts = append(starts, i)
		}
	}
	slices.SortFunc(starts, func(a, b int) int { return strings.Compare(components[a].Name, components[b].Name) })
	const open, closed = 1, 2
	state := make([]int, len(components))
	type frame struct {
		at   int
		deps []int
	}
	var stack []frame
	for _, start := range starts {
		if state[start] != 0 {
			continue
		}
		state[start] = open
		stack = append(stack, frame{start, edges[start]})
		for len(stack) > 0 {
			top := &stack[len(stack)-1]
			if len(top.deps) == 0 {
				state[top.at] = closed
				stack = stack[:len(stack)-1]
				continue
			}
			dep := top.deps[0]
			top.deps = top.deps[1:]
			switch state[dep] {
			case 0:
				state[dep] = open
				stack = append(stack, frame{dep, edges[dep]})
			case open:
				i := slices.IndexFunc(stack, func(f frame) bool { return f.at == dep })
				path := make([]string, 0, len(stack)-i+1)
				for _, f := range stack[i:] {
					path = append(path, components[f.at].Name)
				}
				return append(path, components[dep].Name)
			}
		}
	}
	return nil
}
