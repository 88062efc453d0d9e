package planning

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// declaredOutputs returns a root's outputs, and whether each is sensitive.
func (in PlanInput) declaredOutputs(driver engine.OutputReader, root project.Root) (map[string]bool, error) {
	if in.scope == nil || in.scope.UnitOf(root.Name) == nil || in.scope.UnitOf(root.Name).Remote {
		return driver.Declared(in.Checkout.Dir, in.Project.Dir, root)
	}
	scan := in.scope.Roots[root.Name]
	declared := map[string]bool{}
	for _, name := range scan.Outputs {
		declared[name] = slices.Contains(scan.Sensitive, name)
	}
	return declared, nil
}

func (o *Outputs) ofRoot(ctx context.Context, root string) (upstream.Outputs, error) {
	return o.merged(ctx, []stepref.Ref{stepref.OfRoot(o.session.components[o.session.Scope.Claims[root]], root)})
}

// ofUnitDependencies returns the outputs of a Terragrunt unit's dependencies, by directory. Terragrunt gets these instead of
// reading them again, so that the plan uses the values that the apply later compares.
func (o *Outputs) ofUnitDependencies(ctx context.Context, root string) map[string]upstream.Outputs {
	var found map[string]upstream.Outputs
	units := o.session.Scope.UnitLinks
	seen := map[string]bool{}
	for queue := slices.Clone(units[root]); len(queue) > 0; queue = queue[1:] {
		link := queue[0]
		if seen[link.Root] {
			continue
		}
		seen[link.Root] = true
		queue = append(queue, units[link.Root]...)
		if values, err := o.ofRoot(ctx, link.Root); err == nil {
			if found == nil {
				found = map[string]upstream.Outputs{}
			}
			found[link.Dir] = values
		}
	}
	return found
}

// absence describes the outputs that a Terragrunt unit needs and that its dependencies do not have yet.
type absence struct {
	// reads are the missing outputs without which the unit's plan must not be applied.
	reads []project.Read
	// lacking says that some output is missing, even one that the unit reads inside try().
	lacking bool
	// mocked says that mock_outputs stand in for all of reads.
	mocked bool
}

// absentDependencies finds the outputs that a unit uses and its dependencies lack. Terragrunt would silently use
// mock_outputs for them, and Terraform would apply those.
func (o *Outputs) absentDependencies(ctx context.Context, root string) (absence, error) {
	a := absence{mocked: true}
	for _, link := range o.session.Scope.UnitLinks[root] {
		values, err := o.ofRoot(ctx, link.Root)
		if err != nil && len(link.Reads) > 0 {
			return absence{}, err
		}
		u := upstream.Values{Outputs: map[string]upstream.Outputs{link.Root: values}}
		for _, read := range link.Reads {
			if value, _ := u.Lookup(link.Root, read.Output); !value.IsAbsent() {
				continue
			}
			a.lacking = true
			if len(values) == 0 || slices.Contains(link.Merged, read.Output) {
				a.reads = append(a.reads, read)
				a.mocked = a.mocked && link.PlansOnMocks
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

// planOnMocks plans a Terragrunt unit with its mock_outputs, if those replace every missing input. The result is only
// shown to reviewers, and cannot be approved or applied.
func (p *planner) planOnMocks(ctx context.Context, m *member) {
	absent, _ := p.outputs.absentDependencies(ctx, m.name)
	if !absent.mocked {
		return
	}
	u := p.outputs.forStep(ctx, m.Ref)
	values, unresolved, err := u.Resolve(m.Step(), p.in.Env)
	if err != nil || len(unresolved) > 0 {
		return
	}
	defer p.in.trees.remove(m.name)
	driver, target, done, err := p.bind(ctx, m.Ref, values)
	defer done()
	var planned engine.Planned
	target.PlanOnly = true
	if err == nil {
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
	case m.rejected && p.isValid(ctx, m):
		m.planned.Planned.Warnings = []string{"It does not plan on its mock_outputs, and is planned again after its dependencies apply: " + strings.TrimSpace(p.Words(ctx, err))}
	default:
		p.fail(ctx, m, err)
	}
}
