package applying

import (
	"errors"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

// The stricter approval rules must hold, whether they are at the base of the applied range or at the branch's tip.
func TestAHeldRuleBindsAnApplyBesideTheTip(t *testing.T) {
	t.Parallel()
	declaring := func(approvers ...string) *project.Declaration {
		return &project.Declaration{Bot: &project.Bot{Envs: []project.Env{{Name: "prod", Branch: "main", Gate: "pr-apply", ApplyOnMerge: true, Approvers: approvers}}}}
	}
	for name, tt := range map[string]struct{ base, tip *project.Declaration }{
		"the rule is at the base and was taken out": {base: declaring("github:alice"), tip: declaring()},
		"the rule was put in":                       {base: declaring(), tip: declaring("github:alice")},
		"it is at both":                             {base: declaring("github:alice"), tip: declaring("github:alice")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got Target
			in := ApplyInput{Branch: "main", Env: "prod"}
			if err := errors.Join(got.bind(in, "prod", tt.tip), got.hold(in, tt.tip, tt.base)); err != nil {
				t.Fatal(err)
			}
			if who := got.Policy.Env.Approvers; len(who) != 1 || who[0] != "github:alice" {
				t.Errorf("may be approved by %v", who)
			}
		})
	}
}
