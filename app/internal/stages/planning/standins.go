package planning

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
	"github.com/chant-bot/chant/engine/project"
)

// futureOutputs are the changed outputs of each step, as they will be once it has applied.
type futureOutputs map[stepref.ID]upstream.Outputs

// futureFor returns the changed outputs of all steps. Those that some reads use have stand-ins for their unknown parts,
// where that is possible.
func (p *planner) futureFor(ctx context.Context, c outputChanges, reads []project.Read, style standin.Style) futureOutputs {
	future := futureOutputs{}
	for component := range c.moves {
		for _, m := range c.members[component] {
			future[m.ID()] = upstream.Outputs{}
			maps.Copy(future[m.ID()], m.planned.Planned.Outputs)
		}
	}
	for _, read := range reads {
		for _, from := range c.members[read.Component] {
			for _, name := range c.changing(from, read) {
				if output, ok := p.withStandIns(ctx, from, name, style); ok {
					future[from.ID()][name] = output
				}
			}
		}
	}
	return future
}

// withStandIns returns an output of a root's plan with stand-ins for its unknown parts. ok is false if it has none, or
// if it cannot be previewed.
func (p *planner) withStandIns(ctx context.Context, from *member, name string, style standin.Style) (_ engine.Output, ok bool) {
	evidence := from.planned.Planned.Evidence
	if evidence == nil || from.Step().RootOf() == "" {
		return engine.Output{}, false
	}
	i := slices.IndexFunc(evidence.Outputs, func(o terraform.ValueEvidence) bool { return o.Path == name && !o.Sensitive })
	current, err := p.outputs.merged(ctx, []stepref.Ref{from.Ref})
	old := current[name]
	if i < 0 || err != nil || old.Sensitive {
		return engine.Output{}, false
	}
	planned := evidence.Outputs[i]
	t, ok := standin.Make(standin.Output{
		Name: upstream.InputName(from.Component.Name, name), After: planned.After, Unknown: planned.Unknown, Before: old.Value, BeforeType: old.Type,
	}, style)
	return engine.Output{Value: t.Value, Type: t.Type, StandIns: t.StandIns}, ok
}

// previewedReads returns the value of [terraform.Preview.Reads].
func (c outputChanges) previewedReads(reads []project.Read, future futureOutputs) map[string]map[string]digest.Value {
	all := map[string]map[string]digest.Value{}
	for _, read := range reads {
		values := map[string]digest.Value{}
		previewed := false
		for _, from := range c.members[read.Component] {
			for _, name := range c.changing(from, read) {
				output := future[from.ID()][name]
				previewed = previewed || len(output.StandIns) > 0
				if !output.Value.IsAbsent() {
					values[upstream.InputName(read.Component, name)] = output.Value
				}
			}
		}
		if previewed {
			all[upstream.InputName(read.Component, read.Output)] = values
		}
	}
	return all
}

// unknownOutputs says which of the outputs that some reads use have stand-ins, or returns "".
func (c outputChanges) unknownOutputs(reads []project.Read, future futureOutputs) string {
	for _, read := range reads {
		for _, from := range c.members[read.Component] {
			for _, name := range c.changing(from, read) {
				if len(future[from.ID()][name].StandIns) > 0 {
					return upstream.InputName(read.Component, name) + knownAfterApply
				}
			}
		}
	}
	return ""
}

// readsRemoved reports whether the error of a reader's plan names an output that its upstream's plan removes.
func (c outputChanges) readsRemoved(reads []project.Read, message string) bool {
	for _, read := range reads {
		for _, from := range c.members[read.Component] {
			for _, name := range c.changing(from, read) {
				output, planned := from.planned.Planned.Outputs[name]
				if planned && output.Value.IsAbsent() && strings.Contains(message, `"`+name+`"`) {
					return true
				}
			}
		}
	}
	return false
}

// samePreviews reports whether two previews of a member differ only in their stand-ins. If they do not, the root
// computes something from a stand-in, such as a hash, and the preview would show a made-up value.
func (p *planner) samePreviews(shown, control *member) bool {
	side := func(m *member) cover.Side {
		doc, err := changeset.Compose([]changeset.Part{m.part}, p.Version)
		if err != nil {
			doc = &changeset.Document{}
		}
		return cover.Side{Doc: doc, Sources: map[string]string{m.name: "the same"}, Evidence: map[string]*terraform.Evidence{m.name: m.planned.Planned.Evidence}}
	}
	one := side(shown)
	other := side(control)
	covers, _ := cover.PlanCoveredBy(one, other, shown.name)
	isCovered, _ := cover.PlanCoveredBy(other, one, shown.name)
	return covers && isCovered && cover.Shows(one.Doc, shown.name)
}

// IsPreviewedWith reports whether a member was planned with stand-ins for the output that a read names.
func IsPreviewedWith(m *PlannedMember, component, output string) bool {
	e := m.Planned.Evidence
	return e != nil && e.Preview != nil && e.Preview.Reads[upstream.InputName(component, output)] != nil
}
