package pages

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// Fill shows a document and its details on the page, filtered by the page's query.
// Warnings are never filtered.
func (p *Plan) Fill(doc *changeset.Document, details map[string]report.Details) {
	p.Weight, p.OtherSteps = WeightOf(doc), HasOtherSteps(doc)
	p.Warnings = slices.Concat(p.Warnings, report.Problems(details))
	all := *doc
	all.Entries = slices.Clip(all.Entries)
	for _, m := range doc.Members {
		p.Failed = p.Failed || m.Status == changeset.Failed
		all.Entries = append(all.Entries, detailEntries(m.Member, details[m.Member])...)
	}
	renderer := changes.NewRenderer(doc, details)
	p.Members, p.Found, p.Total = planOf(&all, renderer, p.Query)
	for _, e := range doc.Entries {
		if renderer.UndoesDrift(e) {
			p.Undone++
		}
	}
	if p.Query == "" {
		p.fillShared(doc)
	}
	for i, m := range p.Members {
		p.Members[i].Volatile = strings.Join(details[m.Name].Volatile, ", ")
	}
}

func (p *Plan) fillShared(doc *changeset.Document) {
	for _, g := range changes.Shared(doc) {
		p.Shared = append(p.Shared, SharedChange{ID: g.ID, Extends: g.Extends, Provisional: g.Provisional, Members: g.Units, Lines: changes.GroupLines(g)})
	}
	if len(p.Shared) > 0 {
		p.Named = NamedIn(doc, nil)
	}
}

// detailEntries lets moves, outputs and the arguments of actions be listed and filtered like resource changes.
func detailEntries(member string, d report.Details) []changeset.Entry {
	var out []changeset.Entry
	for _, move := range d.Moved {
		out = append(out, changeset.Entry{Member: member, Address: move.From + " to " + move.To, Action: changes.Move})
	}
	for _, action := range d.Actions {
		e := changeset.Entry{Member: member, Address: action.Address, Action: changeset.Create}
		for _, argument := range action.Arguments {
			e.Attributes = append(e.Attributes, argument.Attribute())
		}
		out = append(out, e)
	}
	for _, o := range d.Outputs {
		out = append(out, changeset.Entry{Member: member, Address: "output." + o.Name, Action: o.Action, Attributes: []changeset.Attribute{o.Attribute()}})
	}
	return out
}

// HasOtherSteps reports whether a plan has members that are not roots. doc may be nil.
func HasOtherSteps(doc *changeset.Document) bool {
	return doc != nil && slices.ContainsFunc(doc.Members, func(m changeset.Member) bool { return m.Lexicon != "terraform" })
}
