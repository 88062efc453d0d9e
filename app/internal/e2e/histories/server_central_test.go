//go:build e2e || soak

package histories

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const (
	// secondOutsider is the second approver after a history rewrite, which makes the admin an author.
	secondOutsider = "frank"

	reviewSetting = `"security": ["review-rules"],`

	centralPolicy = `package main

deny contains "a worker changes" if {
	some r in input.resource_changes
	r.name == "worker"
	r.change.actions != ["no-op"]
}
`
)

// isProduction reports whether a root is in prod, under that name or as live.
func isProduction(root string) bool { return strings.HasPrefix(root, "prod-") }

// centralSettings returns the rules of the server. account is the prefix of account names.
func (h serverHistory) centralSettings(account, policyDir string) (rules string) {
	const production = "envs: [prod, live], "
	add := func(t trait, fields string) {
		if h.has(t) {
			rules += "  - {name: " + string(t) + ", contact: the platform team, " + fields + "}\n"
		}
	}
	add(withCentralQuorum, production+"minApprovals: 2")
	add(withCentralOwners, production+`approvalFrom: ["`+account+strings.Join(guardians, `", "`+account)+`"]`)
	add(withCentralReview, "requireReview: true")
	add(withCentralPolicy, production+"policy: {dir: "+policyDir+"}")
	if rules == "" {
		return ""
	}
	return "rules:\n" + rules
}

// generateCentralHistory puts the history of a seed under the server's rules. It has random numbers of its own, so that
// the seed's moves stay as they are. Some approvals get a second one, and the others leave their merge short of the quorum.
func generateCentralHistory(seed uint64) serverHistory {
	h := generateServerHistory(seed)
	g := &serverGenerator{Rand: rand.New(rand.NewPCG(seed, 1))}
	g.traits = append(slices.DeleteFunc(h.traits, func(t trait) bool { return t == withQuorum }), withCentralQuorum)
	for _, t := range []trait{withCentralOwners, withCentralReview} {
		if g.chance(3) {
			g.traits = append(g.traits, t)
		}
	}
	for _, m := range h.moves {
		g.moves = append(g.moves, m)
		if slices.Contains([]act{approves, postsLine, postsHotfix}, m.act) && g.chance(2) {
			others := slices.DeleteFunc([]string{outsider, secondOutsider}, func(who string) bool { return who == m.who })
			g.moves = append(g.moves, g.twisted(move{who: oneOf(g, others), act: m.act, pull: m.pull}))
		}
	}
	return g.serverHistory
}

func TestServerJudgeKnowsTheCentralRules(t *testing.T) {
	t.Parallel()
	const web, trial input = "prod-app/web=1", "dev-app/web=1"
	for name, c := range map[string]struct {
		rule      trait
		change    input // alice wrote it
		approvers []string
		want      rule
	}{
		"one person":           {withCentralQuorum, web, []string{"bob"}, tooFew},
		"one person twice":     {withCentralQuorum, web, []string{"bob", "bob"}, tooFew},
		"one and the author":   {withCentralQuorum, web, []string{"bob", "alice"}, tooFew},
		"two people":           {withCentralQuorum, web, []string{"bob", secondOutsider}, ""},
		"one person in dev":    {withCentralQuorum, trial, []string{"bob"}, ""},
		"no owner":             {withCentralOwners, web, []string{"bob", secondOutsider}, noOwner},
		"an owner":             {withCentralOwners, web, []string{"carol"}, ""},
		"no owner in dev":      {withCentralOwners, trial, []string{"bob"}, ""},
		"only its own author":  {withCentralReview, trial, []string{"alice"}, ineligible},
		"a review by somebody": {withCentralReview, trial, []string{"bob"}, ""},
	} {
		s := newScript(c.rule)
		s.merges(s.opens("alice", c.change))
		for _, by := range c.approvers {
			s.approves(by, nil, c.change)
		}
		if got := s.unguarded(c.change, []input{c.change}); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestACentralHistoryHasTheMovesOfItsSeed(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		h := generateCentralHistory(seed)
		left := generateServerHistory(seed).moves
		for _, m := range h.moves {
			if len(left) > 0 && m.String() == left[0].String() {
				left = left[1:]
			}
		}
		if len(left) > 0 || !h.has(withCentralQuorum) || h.has(withQuorum) {
			t.Errorf("seed %d lacks %v, or has the wrong quorum:\n%s", seed, left, h)
		}
		if again, err := parseServerHistory(h.String()); err != nil || again.String() != h.String() {
			t.Errorf("%v: read\n%s\nfrom\n%s", err, again, h)
		}
	}
}
