package cover

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// A preview shows a value that contains a stand-in as unknown, but does not approve any value there. It approves the one
// that results from the outputs that the upstream's apply has produced.

func (p memberPlan) preview() terraform.Preview {
	if p.evidence == nil || p.evidence.Preview == nil {
		return terraform.Preview{}
	}
	return *p.evidence.Preview
}

// received returns the value of an upstream output that a preview may be compared with. If p is a preview too, that is
// its own template.
func (p memberPlan) received(name string) (_ digest.Value, found bool) {
	for _, outputs := range p.preview().Reads {
		if template, found := outputs[name]; found {
			return template, true
		}
	}
	if p.evidence == nil {
		return digest.Value{}, false
	}
	produced, found := p.evidence.Produced[name]
	return produced, found
}

// bind adds to b the values that the stand-ins of one of p's reads have in a later plan. It reports whether p has such
// stand-ins, and the later plan's outputs fit them.
func (p memberPlan) bind(b standin.Bindings, read string, now memberPlan) bool {
	outputs := p.preview().Reads[read]
	trial := maps.Clone(b)
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		value, found := now.received(name)
		if !found || !p.preview().StandIns.Bind(trial, outputs[name], value) {
			return false
		}
	}
	maps.Copy(b, trial)
	return len(outputs) > 0
}

// filledFor returns a preview as it must look with the outputs of a later plan. A stand-in that gets no value stays,
// and so matches no real value.
func (p memberPlan) filledFor(now memberPlan) memberPlan {
	preview := p.preview()
	if len(preview.Reads) == 0 {
		return p
	}
	b := standin.Bindings{}
	for _, read := range slices.Sorted(maps.Keys(preview.Reads)) {
		p.bind(b, read, now)
	}
	p.Entries = slices.Clone(p.Entries)
	for i, e := range p.Entries {
		p.Entries[i].Address = b.FillText(e.Address)
	}
	p.evidence = new(*p.evidence)
	p.evidence.Resources = slices.Clone(p.evidence.Resources)
	for i, r := range p.evidence.Resources {
		p.evidence.Resources[i].Address = b.FillText(r.Address)
	}
	return p.withTemplates(b)
}

// withTemplates returns a plan whose values with stand-ins are compared, and do not count as unknown.
func (p memberPlan) withTemplates(b standin.Bindings) memberPlan {
	p.templates = map[string]map[string]value{}
	for _, v := range p.preview().Values {
		address := b.FillText(v.Address)
		if p.templates[address] == nil {
			p.templates[address] = map[string]value{}
		}
		p.templates[address][v.Path] = value{known: b.Fill(v.After), unknown: v.Unknown, standIns: p.preview().StandIns}
	}
	return p
}

// withTemplate returns the attribute with its template among some, if it has one.
func (a attribute) withTemplate(templates map[string]value, path string) attribute {
	if template, found := templates[path]; found {
		template.filled = a.after.unknown
		a.after = template
	}
	return a
}

// WithProduced returns a copy of a fresh plan's evidence, with the real values of the outputs for which some approved
// plans of the member had stand-ins. produced returns the value of an output, if an approved apply has produced it.
func WithProduced(e *terraform.Evidence, member string, approved []Side, produced func(read, output string) (digest.Value, bool)) *terraform.Evidence {
	values := map[string]digest.Value{}
	for _, side := range approved {
		for read, outputs := range (memberPlan{evidence: side.Evidence[member]}).preview().Reads {
			for name := range outputs {
				if value, ok := produced(read, name); ok {
					values[name] = value
				}
			}
		}
	}
	if e == nil || len(values) == 0 {
		return e
	}
	e = new(*e)
	e.Produced = values
	return e
}
