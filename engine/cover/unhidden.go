package cover

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// A driver replaces the copies of sensitive values in a plan with placeholders. An approved plan has the copies
// themselves if an earlier release made it, or if the value was not sensitive yet. Only the unhidden form of
// the fresh plan can be compared with it.

// unhidden is a member's plan before copies of sensitive values were replaced by placeholders.
type unhidden struct {
	entries  []changeset.Entry
	evidence *terraform.Evidence
}

// WithUnhidden returns a copy of the plan with the part and the evidence that one member had before copies of sensitive
// values were hidden. They are only compared, and never stored or quoted.
func (s Side) WithUnhidden(part changeset.Part, evidence *terraform.Evidence) Side {
	all := map[string]unhidden{part.Member.Member: {entries: part.Entries, evidence: evidence}}
	maps.Copy(all, s.unhidden)
	s.unhidden = all
	return s
}

// BeforeHiding returns the plan with copies of sensitive values restored and its digest recomputed, to match approvals
// that were stored that way. ok is false if nothing was hidden. The result contains secrets.
func (s Side) BeforeHiding() (_ Side, ok bool) {
	if len(s.unhidden) == 0 || s.Doc == nil {
		return s, false
	}
	var parts []changeset.Part
	for _, m := range s.Doc.Members {
		parts = append(parts, s.plan(m.Member).beforeHiding().Part)
	}
	doc, err := changeset.Compose(parts, "")
	if err != nil {
		return s, false
	}
	s = s.withUnhiddenEvidence()
	s.Doc = doc
	return s, true
}

func (s Side) withUnhiddenEvidence() Side {
	earlier := s.withEvidence(func(member string, e *terraform.Evidence) { s.unhidden[member].restore(e) })
	earlier.unhidden = nil
	return earlier
}

// restore puts the unhidden values back into e. Objections and downloads are added later and never have hidden values,
// so they stay.
func (u unhidden) restore(e *terraform.Evidence) {
	if u.evidence != nil {
		e.Resources = u.evidence.Resources
		e.Outputs = u.evidence.Outputs
		e.Actions = u.evidence.Actions
	}
}

func (p memberPlan) beforeHiding() memberPlan {
	if p.unhidden == nil {
		return p
	}
	p.Entries = slices.Clone(p.unhidden.entries)
	if p.evidence != nil {
		p.evidence = new(*p.evidence)
		p.unhidden.restore(p.evidence)
	}
	p.unhidden = nil
	return p
}
