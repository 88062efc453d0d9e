package cover

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// A computed value, such as a size, can differ at each refresh. It says nothing about what a replacement or an update does, so
// the old one is not compared. Only the fresh plan says which values are computed, so this also holds for the
// approvals of earlier releases.

// comparedPart returns what is compared of an attribute's old value, in this change or in the approved one.
func (c change) comparedPart(path string, before digest.Value) digest.Value {
	// A version that has moved is the only sign that an update overwrites a sensitive value which someone has changed.
	overwritesUnseen := slices.ContainsFunc(c.Attributes, func(a changeset.Attribute) bool { return a.Sensitive && !c.hashed[a.Path].exists() })
	if c.Action != changeset.Replace && (c.Action != changeset.Update || overwritesUnseen) {
		return before
	}
	return terraform.WithoutComputed(c.computed, path, before)
}

// sameStableValues reports whether two replacements are of an object without an ID that differs only in computed values.
func sameStableValues(then, now change) bool { return now.stable != "" && then.stable == now.stable }

// Refreshed reports whether fresh is the approved plan again, with changes whose computed values may have moved.
// Its digest then differs, although neither plan has a change that the other lacks.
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
		return !sameSource(then, now) || !slices.Equal(approved.ChangedInputs(m.Member), fresh.ChangedInputs(m.Member)) ||
			!coversAgain(approved, fresh, m.Member) || !coversAgain(fresh, approved, m.Member)
	})
}

// coversAgain also accepts a member that waits for an input and is otherwise the same, because a round decides it.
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

// withoutComputed returns the evidence that a hash binds. The rest is the provider's schema, which is read only
// from the fresh plan.
func (s Side) withoutComputed() Side {
	if !s.hasResource(isComputed) {
		return s
	}
	return s.withResources(func(_ string, r *terraform.ResourceEvidence) { r.Computed = digest.Value{} })
}

// withoutStable returns the evidence as earlier releases had it.
func (s Side) withoutStable() Side {
	if !s.hasResource(isStable) {
		return s
	}
	return s.withResources(func(_ string, r *terraform.ResourceEvidence) { r.Stable = "" })
}
