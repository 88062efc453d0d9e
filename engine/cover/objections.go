package cover

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Objections returns those against a member's plan.
func (s Side) Objections(member string) []terraform.Objection {
	if e := s.Evidence[member]; e != nil {
		return e.Objections
	}
	return nil
}

// newObjection describes an objection that no approved plan had, and so nobody has waived.
func (m *Merge) newObjection(now memberPlan) string {
	if now.evidence == nil {
		return ""
	}
	member := now.Member.Member
	known := m.Objections(member)
	for _, older := range m.older {
		known = slices.Concat(known, older.Objections(member))
	}
	for _, o := range now.evidence.Objections {
		switch {
		case slices.ContainsFunc(known, o.Equal):
		case o.Change:
			return "the approved plan did not have this change to " + o.Rule
		default:
			return "policy " + o.Rule + " denies it: " + o.Message
		}
	}
	return ""
}

// Idle reports whether a member's plan is complete and shows no change.
func (s Side) Idle(member string) bool { return s.plan(member).idle() }

// Fingerprint is equal for two plans of a member that have the same code and effects, whatever the other members do.
func (s Side) Fingerprint(member string) string {
	p := s.plan(member)
	p.Member.PlanDigest = nil // in a group it is also the other members'
	part := changeset.Document{Members: []changeset.Member{p.Member}, Entries: p.Entries, SideEffects: p.SideEffects, Inexact: p.Inexact}
	evidence := Side{Sources: map[string]string{member: p.source}, Evidence: map[string]*terraform.Evidence{member: p.evidence}}.Hash()
	text, err := json.Marshal(part)
	if err != nil || p.source == "" || evidence == "" {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256(append(text, evidence...)))
}
