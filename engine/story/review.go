package story

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// Reviewed is the current plan of a pull request's head, which a review would approve.
type Reviewed struct {
	cover.Side

	Nothing map[string]bool
	// Includes are the unapplied merges that the plan was made on top of, and Inherited has their changes.
	Includes  []report.Merge
	Inherited map[Part][]report.Merge
	// Below are the approved plans of Includes.
	Below []cover.Side
}

// IsCoveredBy reports whether someone who read an earlier plan of the same head has seen everything that needs their
// approval. Code and changes that approved merges have added since then do not need it.
func (now Reviewed) IsCoveredBy(earlier cover.Side) bool {
	if !slices.ContainsFunc(now.Includes, isUnapproved) {
		earlier.Sources = now.Sources
	}
	earlier.Doc = now.withSharesApplied(*earlier.Doc)
	earlier.Evidence = now.withInheritedEvidence(earlier.Evidence)
	doc := *now.Doc
	doc.Members = slices.DeleteFunc(slices.Clone(doc.Members), func(m changeset.Member) bool {
		hole := slices.ContainsFunc(m.Holes, func(h changeset.Hole) bool { return h.Type == changeset.InputHole }) // waits for an output
		return hole || now.isApproved(Part{Root: m.Member})
	})
	doc.Entries = slices.DeleteFunc(slices.Clone(doc.Entries), func(e changeset.Entry) bool { return now.isApproved(report.PartOf(e)) })
	now.Doc = &doc
	return len(cover.ByApproved(earlier, now.Side, now.Nothing).Uncovered()) == 0
}

// withSharesApplied returns an earlier plan in which the resources that other merges also changed have their current
// old values. The new values, which a reviewer approves, stay as they were shown.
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

// withInheritedEvidence adds the outputs, downloads and denials that the approved merges showed.
func (now Reviewed) withInheritedEvidence(earlier map[string]*terraform.Evidence) map[string]*terraform.Evidence {
	earlier = maps.Clone(earlier)
	for _, approved := range now.Below {
		for member, shown := range approved.Evidence {
			if shown == nil || earlier[member] == nil || !cover.Shows(approved.Doc, member) {
				continue
			}
			both := *earlier[member]
			both.Outputs = slices.Concat(both.Outputs, shown.Outputs)
			both.Downloads = slices.Concat(both.Downloads, shown.Downloads)
			both.Objections = slices.Concat(both.Objections, shown.Objections)
			earlier[member] = &both
		}
	}
	return earlier
}

// Unapproved returns the commits that an approval of a pull request's plan would approve too.
func Unapproved(a report.Approval) (commits []string) {
	for _, m := range a.Includes {
		if isUnapproved(m) {
			commits = append(commits, m.Commit)
		}
	}
	for _, m := range a.Unreviewed {
		commits = append(commits, m.Commit)
	}
	return commits
}

func isUnapproved(m report.Merge) bool { return m.Approved == nil || len(m.Authors) > 0 }

// isApproved reports whether a part is inherited from merges that all have a valid approval. The rest of a half-applied
// change is not, because it differs from what was approved.
func (now Reviewed) isApproved(part Part) bool {
	if len(now.Inherited[part.Share()]) > 0 {
		return false
	}
	from := now.Inherited[part]
	return len(from) > 0 && !slices.ContainsFunc(from, func(m report.Merge) bool {
		i := slices.IndexFunc(now.Includes, func(row report.Merge) bool { return row.Commit == m.Commit })
		return i < 0 || isUnapproved(now.Includes[i])
	})
}
