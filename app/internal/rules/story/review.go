package story

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/report"
)

// Reviewed is the current plan of a pull request's head, which a review would approve.
type Reviewed struct {
	cover.Side

	Nothing map[string]bool
	// Includes are the unapplied merges below it, and Inherited has their changes.
	Includes  []report.Merge
	Inherited map[Part][]report.Merge
}

// IsCoveredBy reports whether someone who read an earlier plan of the same head has seen all that needs
// their approval. What approved merges have added since, code or changes, does not.
func (now Reviewed) IsCoveredBy(earlier cover.Side) bool {
	if !slices.ContainsFunc(now.Includes, isUnapproved) {
		earlier.Sources = now.Sources
	}
	earlier.Doc = now.withSharesApplied(*earlier.Doc)
	doc := *now.Doc
	doc.Members = slices.DeleteFunc(slices.Clone(doc.Members), func(m changeset.Member) bool {
		hole := slices.ContainsFunc(m.Holes, func(h changeset.Hole) bool { return h.Type == changeset.InputHole }) // which no approval covers
		return hole || now.isApproved(Part{Root: m.Member})
	})
	doc.Entries = slices.DeleteFunc(slices.Clone(doc.Entries), func(e changeset.Entry) bool { return now.isApproved(report.PartOf(e)) })
	now.Doc = &doc
	return len(cover.ByApproved(earlier, now.Side, now.Nothing).Uncovered()) == 0
}

// withSharesApplied gives an earlier plan the present old values of the resources that other merges have
// changed too. The new values, which a reviewer approves, stay as they were shown.
func (now Reviewed) withSharesApplied(earlier changeset.Document) *changeset.Document {
	present := map[Part][]changeset.Attribute{}
	for _, e := range now.Doc.Entries {
		if _, shared := now.Inherited[report.PartOf(e).Share()]; shared {
			present[report.PartOf(e)] = e.Attributes
		}
	}
	earlier.Entries = slices.Clone(earlier.Entries)
	for i, e := range earlier.Entries {
		for _, a := range present[report.PartOf(e)] {
			if at := slices.IndexFunc(e.Attributes, func(then changeset.Attribute) bool { return then.Path == a.Path }); at >= 0 {
				earlier.Entries[i].Attributes = slices.Clone(earlier.Entries[i].Attributes)
				earlier.Entries[i].Attributes[at].Before = a.Before
			}
		}
	}
	return &earlier
}

func isUnapproved(m report.Merge) bool { return m.Approved == nil || len(m.Authors) > 0 }

// isApproved reports whether a part is inherited from merges that all have a valid approval.
func (now Reviewed) isApproved(part Part) bool {
	from := now.Inherited[part]
	return len(from) > 0 && !slices.ContainsFunc(from, func(m report.Merge) bool {
		i := slices.IndexFunc(now.Includes, func(row report.Merge) bool { return row.Commit == m.Commit })
		return i < 0 || isUnapproved(now.Includes[i])
	})
}
