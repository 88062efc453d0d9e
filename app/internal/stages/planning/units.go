package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// unitLink is a dependency block of a Terragrunt unit on a declared root.
type unitLink struct {
	tfscan.Dependency

	root  string
	reads []project.Read
}

// unitOf is nil unless a root is a Terragrunt unit.
func (s *scanned) unitOf(root string) *tfscan.Unit {
	if scan := s.roots[root]; scan != nil {
		return scan.Unit
	}
	return nil
}

// stepOf returns the step that deploys a root of a component.
func stepOf(c *project.Component, root string) StepRef {
	return StepRef{c, slices.IndexFunc(c.Steps(), func(step project.Step) bool { return step.RootOf() == root })}
}

// linkUnits turns Terragrunt's dependencies into dependencies of components, and reads.
func (s *scope) linkUnits() {
	s.units, s.unitErrs = map[string][]unitLink{}, map[string]error{}
	s.claims = s.project.Claims()
	inDir := map[string][]string{}
	roots := slices.DeleteFunc(slices.Collect(maps.Keys(s.claims)), func(root string) bool { return s.unitOf(root) == nil })
	slices.Sort(roots)
	for _, root := range roots {
		inDir[s.unitOf(root).Dir] = append(inDir[s.unitOf(root).Dir], root)
	}
	for _, root := range roots {
		unit, declared := s.unitOf(root), s.project.Roots[root]
		s.warnOfUndeclared(root, unit.Stack, inDir)
		problem := unit.Problem
		if declared.Binary != "" && unit.Binary != "" && declared.Binary != unit.Binary {
			problem = fmt.Sprintf(`"binary" is %s, but terraform_binary is %s; remove one of them`, declared.Binary, unit.Binary)
		}
		for _, d := range unit.Dependencies {
			problem = cmp.Or(problem, s.linkUnit(root, d, inDir[d.Dir]))
		}
		if problem != "" {
			s.unitErrs[root] = failure.Refusef("%s:%d: root %s: %s", declared.File, declared.Line, root, problem)
		}
	}
}

// warnOfUndeclared names the units of a root's stack that nothing deploys. stack may be nil.
func (s *scope) warnOfUndeclared(root string, stack *tfscan.Stack, inDir map[string][]string) {
	if stack == nil {
		return
	}
	if stack.Problem != "" {
		s.warn(s.claims[root], stack.Problem)
	}
	for _, dir := range stack.Units {
		if inDir[dir] == nil {
			s.warn(s.claims[root], fmt.Sprintf("%s generates %s, which no component deploys; declare it as a root, for example with chant init", path.Join(stack.Dir, tfscan.StackFile), dir))
		}
	}
}

// linkUnit links a dependency to one of the roots in its directory, or returns why it cannot.
func (s *scope) linkUnit(root string, d tfscan.Dependency, candidates []string) (problem string) {
	reader := s.claims[root]
	if near := slices.DeleteFunc(slices.Clone(candidates), func(other string) bool { return !s.together(reader, s.claims[other]) }); len(near) > 0 {
		candidates = near
	}
	switch {
	case len(candidates) > 1:
		return fmt.Sprintf("%s names %s, which is the directory of roots %s; give each root its own unit", d.Address, d.Dir, strings.Join(candidates, " and "))
	case len(candidates) == 0 && d.HasMocks && (d.All || len(d.Outputs) > 0):
		return fmt.Sprintf("%s names %s, which no component deploys, so chant cannot tell whether a plan uses mock_outputs; declare it as a root with a component, or remove the mocks", d.Address, d.Dir)
	case len(candidates) == 0:
		s.warn(reader, fmt.Sprintf("%s of root %s names %s, which no component deploys; a change there does not plan %[2]s", d.Address, root, d.Dir))
		return ""
	}
	link, upstream := unitLink{Dependency: d, root: candidates[0]}, s.claims[candidates[0]]
	if upstream == reader {
		return fmt.Sprintf("%s names root %s of the same component; move one of them to a component of its own", d.Address, link.root)
	}
	for _, output := range s.unitReads(link) {
		link.reads = append(link.reads, project.Read{
			Source: project.FromOutput, Component: upstream, Output: output, Step: stepOf(s.components[reader], root).Index, State: d.Address,
		})
	}
	if !project.Infer(s.components, reader, upstream, link.reads) {
		return fmt.Sprintf("%s on %s forms a cycle; remove one of the dependencies", d.Address, upstream)
	}
	if !s.together(reader, upstream) {
		s.warnAcross(reader, upstream)
	}
	if !d.OrderOnly {
		s.units[root] = append(s.units[root], link)
	}
	return ""
}

func (s *scope) unitReads(link unitLink) []string {
	from := s.roots[link.root]
	plain := lists.Without(from.Outputs, from.Sensitive)
	switch {
	case link.OrderOnly:
		return nil
	case link.All:
		return lists.Union([]string{project.AllOutputs}, link.Merged)
	case len(link.Outputs) > 0 || link.HasMocks:
		return lists.Union(link.Outputs, link.Merged)
	case len(plain) > 0: // even an unused dependency fails until it has an output
		return plain[:1]
	}
	return []string{project.AllOutputs}
}

// declaredOutputs returns a root's outputs, and whether each is sensitive.
func (in PlanInput) declaredOutputs(driver engine.OutputReader, root project.Root) (map[string]bool, error) {
	if in.scope == nil || in.scope.unitOf(root.Name) == nil || in.scope.unitOf(root.Name).Remote {
		return driver.Declared(in.Checkout.Dir, in.Project.Dir, root)
	}
	scan, declared := in.scope.roots[root.Name], map[string]bool{}
	for _, name := range scan.Outputs {
		declared[name] = slices.Contains(scan.Sensitive, name)
	}
	return declared, nil
}

func (o *Outputs) ofRoot(ctx context.Context, root string) (outputs, error) {
	return o.merged(ctx, []StepRef{stepOf(o.session.components[o.session.in.scope.claims[root]], root)})
}

// ofUnitsAbove returns Target.Upstream: Terragrunt gets the values that the apply compares,
// and does not read them again.
func (o *Outputs) ofUnitsAbove(ctx context.Context, root string) map[string]outputs {
	var found map[string]outputs
	units, seen := o.session.in.scope.units, map[string]bool{}
	for queue := slices.Clone(units[root]); len(queue) > 0; queue = queue[1:] {
		link := queue[0]
		if seen[link.root] {
			continue
		}
		seen[link.root], queue = true, append(queue, units[link.root]...)
		if values, err := o.ofRoot(ctx, link.root); err == nil {
			if found == nil {
				found = map[string]outputs{}
			}
			found[link.Dir] = values
		}
	}
	return found
}

// absence is what a unit's dependencies do not have yet.
type absence struct {
	// reads keep the unit from having a plan that can be applied.
	reads []project.Read
	// lacking is also true for an output that the unit may do without, as in try.
	lacking bool
	// mocked says that mock_outputs stand in for all of reads.
	mocked bool
}

// absentDependencies compares what a unit uses with its dependencies' outputs. Terragrunt does
// not report the mocks that it merges in, and Terraform would apply them.
func (o *Outputs) absentDependencies(ctx context.Context, root string) (absence, error) {
	a := absence{mocked: true}
	for _, link := range o.session.in.scope.units[root] {
		values, err := o.ofRoot(ctx, link.root)
		if err != nil && len(link.reads) > 0 {
			return absence{}, err
		}
		u := upstream{values: map[string]outputs{link.root: values}}
		for _, read := range link.reads {
			if value, _ := u.lookup(link.root, read.Output); !value.IsAbsent() {
				continue
			}
			if a.lacking = true; len(values) == 0 || slices.Contains(link.Merged, read.Output) {
				a.reads, a.mocked = append(a.reads, read), a.mocked && link.PlansOnMocks
			}
		}
	}
	a.mocked = a.mocked && len(a.reads) > 0
	return a, nil
}

// cannotEvaluate reports whether Terragrunt may fail on a unit only for lack of an output.
func (o *Outputs) cannotEvaluate(ctx context.Context, root string) bool {
	absent, _ := o.absentDependencies(ctx, root)
	return absent.lacking && !absent.mocked
}

// planOnMocks gives a hole a provisional plan, if it is a unit with mock_outputs for what it
// lacks. It remains a hole, and no plan file is stored.
func (p *planner) planOnMocks(ctx context.Context, m *member) {
	absent, _ := p.outputs.absentDependencies(ctx, m.name)
	if !absent.mocked {
		return
	}
	u := p.outputs.forStep(ctx, m.StepRef)
	values, unresolved, err := u.resolve(m.Step(), p.in.Env)
	if err != nil || len(unresolved) > 0 {
		return
	}
	defer p.in.trees.remove(m.name)
	driver, target, done, err := p.bind(ctx, m.StepRef, values)
	defer done()
	var planned engine.Planned
	if target.PlanOnly = true; err == nil {
		planned, err = p.callDriver(ctx, m, u, target, driver.Plan)
	}
	switch {
	case err == nil:
		var names []string
		for _, read := range absent.reads {
			names = append(names, read.Component+"."+read.Output)
		}
		note := fmt.Sprintf("Provisional: planned on mock_outputs for %s. This plan is not part of the digest and is never applied.", strings.Join(names, ", "))
		p.Progress("planned " + m.name + " on mock outputs")
		planned.Part.Member.Provisional = true
		planned.Part.Member.Holes = append(planned.Part.Member.Holes, m.part.Member.Holes...)
		m.part = planned.Part
		m.planned.Planned = engine.Planned{Engine: planned.Engine, State: planned.State, Code: planned.Code, Details: planned.Details, Warnings: append([]string{note}, planned.Warnings...)}
	case m.rejected && p.valid(ctx, m):
		m.planned.Planned.Warnings = []string{"It does not plan on its mock_outputs, and is planned again after its dependencies apply: " + strings.TrimSpace(p.Words(ctx, err))}
	default:
		p.fail(ctx, m, err)
	}
}
