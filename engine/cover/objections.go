package cover

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Objections returns the policy denials of a member's plan, and its changes to owner rules and policies.
func (s Side) Objections(member string) []terraform.Objection {
	if e := s.Evidence[member]; e != nil {
		return e.Objections
	}
	return nil
}

// WithoutDenials returns a copy of the plan without its policy denials.
func (s Side) WithoutDenials() Side {
	return s.withEvidence(func(_ string, e *terraform.Evidence) {
		e.Objections = slices.DeleteFunc(slices.Clone(e.Objections), terraform.Objection.ByPolicy)
	})
}

// unwaived refuses the fresh plan if it has an objection that was not waived in an approved plan, and otherwise returns
// the zero Verdict. code, which may be nil, is a newer approval of its source.
func (m *Merge) unwaived(now memberPlan, code *Merge) Verdict {
	if now.evidence == nil {
		return Verdict{}
	}
	member := now.Member.Member
	plans := append([]*Merge{m}, m.older...)
	used := append(slices.Clip(plans), code)
	for _, o := range now.evidence.Objections {
		answers := func(p *Merge) bool {
			if !slices.ContainsFunc(p.Objections(member), o.Equal) {
				return false
			}
			return o.Change || len(plans) == 1 || p.coversAlone(now)
		}
		lacking := slices.IndexFunc(used, func(p *Merge) bool { return p != nil && p.Unwaived[o.ID(member)] != "" })
		switch {
		case lacking >= 0:
			return refuse(CodeNoOwner, used[lacking].Unwaived[o.ID(member)])
		case slices.ContainsFunc(plans, answers):
		case o.Change:
			return refuse(CodeDenied, "the approved plan did not have this change to "+o.Rule)
		default:
			return refuse(CodeDenied, "policy "+o.Rule+" denies it: "+o.Message)
		}
	}
	return Verdict{}
}

// coversAlone reports whether m's plan alone, without older plans, showed every effect of the fresh plan. Approvals add
// up, but waivers do not: a denial can have the same message for a larger plan.
func (m *Merge) coversAlone(now memberPlan) bool {
	alone := *m
	alone.older = nil
	return alone.effects(m.plan(now.Member.Member), now) == ""
}

// Idle reports whether a member's plan is complete and shows no change.
func (s Side) Idle(member string) bool { return s.plan(member).idle() }

// Fingerprint is equal for two plans of a member that have the same code and effects, whatever the other members do.
func (s Side) Fingerprint(member string) string {
	p := s.plan(member)
	p.Member.PlanDigest = nil // in a group, the digest also covers the other members
	part := changeset.Document{Members: []changeset.Member{p.Member}, Entries: p.Entries, SideEffects: p.SideEffects, Inexact: p.Inexact}
	evidence := Side{Sources: map[string]string{member: p.source}, Evidence: map[string]*terraform.Evidence{member: p.evidence}}.withoutStable().Hash()
	text, err := json.Marshal(part)
	if err != nil || p.source == "" || evidence == "" {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256(append(text, evidence...)))
}
