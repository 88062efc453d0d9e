package project

import (
	"strings"
	"testing"
)

func TestLostRules(t *testing.T) {
	t.Parallel()
	signed := func(gate, class string, keys ...string) *Identity {
		id := &Identity{Gates: map[string]GateRule{gate: {Class: class}}}
		for _, key := range keys {
			id.Signers = append(id.Signers, Signer{Principal: "github:a", Key: key})
		}
		return id
	}
	for name, c := range map[string]struct {
		old, now  Env
		oldID, id *Identity
		want      string
	}{
		"stricter":        {now: Env{Approvers: []string{"a"}, MinApprovals: 2, RequireReview: true, WaveGate: "w"}, id: signed("new", "human", "k")},
		"fewer approvers": {old: Env{Approvers: []string{"a", "b"}}, now: Env{Approvers: []string{"b"}}},
		"a second list":   {old: Env{Approvers: []string{"a"}}, now: Env{Approvers: []string{"a", "b"}, AlsoApprovers: [][]string{{"a"}}}},
		"one more":        {old: Env{Approvers: []string{"a"}}, now: Env{Approvers: []string{"a", "b"}}, want: "approvers a"},
		"anyone":          {old: Env{Approvers: []string{"a"}}, want: "approvers a"},
		"the others": {
			old: Env{MinApprovals: 2, RequireReview: true, WaveGate: "w"}, now: Env{ApproveOnReview: true}, oldID: &Identity{Attribution: "identified"},
			want: "requireReview true; approveOnReview false; waveGate w; identity.attribution identified; minApprovals 2",
		},
		"signed under its new name": {oldID: signed("old", "human", "k"), id: signed("new", "human", "k")},
		"the old gate is signed":    {oldID: signed("old", "", "k"), id: signed("old", "", "k"), want: "identity.gates old"},
		"no identity":               {oldID: signed("old", "", "k"), want: "identity.gates old"},
		"no class":                  {oldID: signed("old", "human", "k"), id: signed("new", "", "k"), want: "identity.gates old human"},
		"a new key":                 {oldID: signed("old", "", "k"), id: signed("new", "", "k", "mine"), want: "signers github:a k"},
	} {
		c.old.Gate, c.now.Gate = "old", "new"
		if got := strings.Join(LostRules(c.old, c.oldID, c.now, c.id), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
