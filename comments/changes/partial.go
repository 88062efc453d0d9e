package changes

import (
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// Partials has the known parts of the values that a document marks as unknown until apply. The zero value has none.
type Partials struct {
	values map[attributeKey]terraform.PartialValue
}

type attributeKey struct{ member, address, path string }

// PartialsOf indexes the partial values of a document's members. doc may be nil.
func PartialsOf(doc *changeset.Document, details map[string]report.Details) Partials {
	values := map[attributeKey]terraform.PartialValue{}
	for member, d := range details {
		for _, v := range d.Partial {
			values[attributeKey{member, v.Address, v.Path}] = v
		}
	}
	if doc == nil || len(values) == 0 {
		return Partials{values}
	}
	// A document that sums up several runs can change a resource twice, but has the details of only one run.
	seen := map[attributeKey]bool{}
	for _, e := range doc.Entries {
		for _, a := range e.Attributes {
			k := attributeKey{e.Member, e.Address, a.Path}
			if seen[k] {
				delete(values, k)
			} else if _, ok := values[k]; ok {
				seen[k] = true
			}
		}
	}
	return Partials{values}
}

// Attribute is like the function Attribute, with the known parts of an unknown value.
func (p Partials) Attribute(e changeset.Entry, a changeset.Attribute) []Line {
	return p.attribute(e, a).lines(maxLines)
}

func (p Partials) attribute(e changeset.Entry, a changeset.Attribute) attribute {
	return attributeOf(a, p.values[attributeKey{e.Member, e.Address, a.Path}])
}

// Output shows what happens to an output of a member.
func (p Partials) Output(member string, o terraform.OutputChange) []Line {
	return p.Attribute(changeset.Entry{Member: member, Address: "output." + o.Name}, o.Attribute())
}

// Arguments returns the arguments of a Terraform action on one line.
func Arguments(action terraform.Action) string {
	var parts []string
	for _, argument := range action.Arguments {
		for _, line := range Attribute(argument.Attribute()) {
			parts = append(parts, strings.TrimSpace(line.Text))
		}
	}
	return strings.Join(parts, "; ")
}
