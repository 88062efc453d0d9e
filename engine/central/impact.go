package central

// This file previews what a proposed set of central rules would change in an environment.

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// Impact is how one central rule would change. A proposed one that only warns is compared as if it were enforced.
type Impact struct {
	Rule     string `json:"rule"`
	WarnOnly bool   `json:"warnOnly,omitempty"`
	// Required and NoLongerRequired are phrases, such as "2 approvals".
	Required         []string `json:"required,omitempty"`
	NoLongerRequired []string `json:"noLongerRequired,omitempty"`
	// Changed names the settings that differ in ways that Required and NoLongerRequired do not show.
	Changed []string `json:"changed,omitempty"`
}

// Impacts returns the changes from an environment's current central rules to the proposed ones.
func Impacts(forge engine.Instance, now, proposed Set) (changes []Impact) {
	now = now.Enforced()
	for _, next := range proposed {
		old, enforced := named(now, next.Name)
		if next.MinApprovals > old.MinApprovals { // the higher quorum still requires the lower one
			old.MinApprovals = 0
		}
		was := phrases(forge, old)
		will := phrases(forge, next)
		c := Impact{Rule: next.Name, WarnOnly: next.WarnOnly, Required: lists.Without(will, was), NoLongerRequired: lists.Without(was, will)}
		if enforced {
			c.Changed = otherSettings(old, next)
		}
		if len(c.Required)+len(c.NoLongerRequired)+len(c.Changed) > 0 {
			changes = append(changes, c)
		}
	}
	for _, old := range now {
		if _, stays := named(proposed, old.Name); !stays {
			changes = append(changes, Impact{Rule: old.Name, NoLongerRequired: phrases(forge, old)})
		}
	}
	return changes
}

// NewPolicies names the proposed central rules whose policy is new or changed, so that stored plans have no result for
// it.
func NewPolicies(now, proposed Set) (names []string) {
	for _, next := range proposed {
		old, _ := named(now.Enforced(), next.Name)
		if next.Policy != "" && next.Policy != old.Policy {
			names = append(names, next.Name)
		}
	}
	return names
}

func named(rules Set, name string) (Rule, bool) {
	if i := slices.IndexFunc(rules, func(r Rule) bool { return r.Name == name }); i >= 0 {
		return rules[i], true
	}
	return Rule{}, false
}

// phrases describes each requirement of a central rule separately.
func phrases(forge engine.Instance, r Rule) (all []string) {
	for _, part := range []project.CentralRule{
		{MinApprovals: r.MinApprovals}, {RequireReview: r.RequireReview}, {ApprovalFrom: r.ApprovalFrom},
		{RequireSignatures: r.RequireSignatures}, {BlockMerge: r.BlockMerge}, {Policy: r.Policy},
	} {
		if phrase := Requires(forge, part); phrase != "" {
			all = append(all, phrase)
		}
	}
	return all
}

// Requires lists a central rule's requirements as plain text, with users named as the forge shows them.
func Requires(forge engine.Instance, r project.CentralRule) string {
	return r.Requires(func(people []string) string { return strings.Join(shortNames(forge, people), " or ") })
}

func shortNames(forge engine.Instance, principals []string) (names []string) {
	for _, who := range principals {
		names = append(names, forge.ShortName(who))
	}
	return names
}

func otherSettings(old, next Rule) (keys []string) {
	add := func(differs bool, key string) {
		if differs {
			keys = append(keys, key)
		}
	}
	sameKey := func(a, b project.Signer) bool { return a.Principal == b.Principal && a.Key == b.Key }
	bothCheck := old.Policy != "" && next.Policy != ""
	add(next.WarnOnly, "warnOnly")
	add(!slices.EqualFunc(old.Signers, next.Signers, sameKey), "signers")
	add(!maps.Equal(old.Authors, next.Authors), "authors")
	add(bothCheck && old.Policy != next.Policy, "policy")
	add(bothCheck && !slices.Equal(old.WaivedBy, next.WaivedBy), "policy.waivedBy")
	return keys
}
