package cover

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// A computed value, such as a size, can differ at each refresh. It says nothing about what a replacement or an update
// does, so its old value is not compared. The fresh plan alone says which values are computed, so this also works for
// approvals that do not record them.

// comparedPart returns the part of an attribute's old value that must match: for a replacement or an update, the part
// that is not computed.
func (c change) comparedPart(path string, before digest.Value) digest.Value {
	// A computed version number can be the only sign that an update overwrites a sensitive value that someone has changed.
	overwritesUnseen := slices.ContainsFunc(c.Attributes, func(a changeset.Attribute) bool { return a.Sensitive && !c.hashed[a.Path].exists() })
	ignoresComputed := c.Action == changeset.Update && !overwritesUnseen
	if c.Action != changeset.Replace && !ignoresComputed {
		return before
	}
	return terraform.WithoutComputed(c.computed, path, before)
}

// sameStableValues reports whether two replacements act on the same object, for a resource without an ID. Its values
// other than computed ones identify it.
func sameStableValues(then, now change) bool { return now.stable != "" && then.stable == now.stable }

// Refreshed reports whether fresh has the same changes as approved, and at most other computed values. Those change the
// digest, although neither plan has a change that the other lacks.
func Refreshed(approved, fresh Side) bool {
	if approved.Doc == nil || !fresh.hasResource(isComputed) || len(approved.Doc.Members) != len(fresh.Doc.Members) {
		return false
	}
	approved = approved.withResources(func(member string, r *terraform.ResourceEvidence) {
		r.Computed = fresh.computedAt(member, r.Address)
	})
	return !slices.ContainsFunc(fresh.Doc.Members, func(m changeset.Member) bool {
		then := approved.plan(m.Member)
		now := fresh.plan(m.Member)
		if !sameSource(then, now) || !slices.Equal(approved.ChangedInputs(m.Member), fresh.ChangedInputs(m.Member)) {
			return true
		}
		return !coversAgain(approved, fresh, m.Member) || !coversAgain(fresh, approved, m.Member)
	})
}

// coversAgain is like PlanCoveredBy, but also accepts an unchanged member that waits for an upstream output. That member
// is planned and approved again during the apply.
func coversAgain(a, b Side, member string) bool {
	if a.plan(member).Member.ReadsUnknown() && a.Fingerprint(member) != "" {
		return a.Fingerprint(member) == b.Fingerprint(member)
	}
	ok, _ := PlanCoveredBy(a, b, member)
	return ok
}

func isComputed(r terraform.ResourceEvidence) bool { return !r.Computed.IsAbsent() }

func isStable(r terraform.ResourceEvidence) bool { return r.Stable != "" }

func (s Side) computedAt(member, address string) digest.Value {
	if e := s.Evidence[member]; e != nil {
		if i := slices.IndexFunc(e.Resources, func(r terraform.ResourceEvidence) bool { return r.Address == address && isComputed(r) }); i >= 0 {
			return e.Resources[i].Computed
		}
	}
	return digest.Value{}
}

func (s Side) hasResource(is func(terraform.ResourceEvidence) bool) bool {
	for _, e := range s.Evidence {
		if e != nil && slices.ContainsFunc(e.Resources, is) {
			return true
		}
	}
	return false
}

func (s Side) withResources(edit func(member string, r *terraform.ResourceEvidence)) Side {
	return s.withEvidence(func(member string, e *terraform.Evidence) {
		e.Resources = slices.Clone(e.Resources)
		for i := range e.Resources {
			edit(member, &e.Resources[i])
		}
	})
}

// withoutComputed drops the lists of computed attributes before the evidence is hashed. They come from the provider's
// schema, and only those of the fresh plan are read.
func (s Side) withoutComputed() Side {
	if !s.hasResource(isComputed) {
		return s
	}
	return s.withResources(func(_ string, r *terraform.ResourceEvidence) { r.Computed = digest.Value{} })
}

// withoutStable drops ResourceEvidence.Stable, which the hashes in older approvals do not include.
func (s Side) withoutStable() Side {
	if !s.hasResource(isStable) {
		return s
	}
	return s.withResources(func(_ string, r *terraform.ResourceEvidence) { r.Stable = "" })
}
