package applying

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/project"
)

func TestAPolicyIsReadAtTheBaseAndAtTheTip(t *testing.T) {
	t.Parallel()
	weak := project.Env{Name: "prod", Branch: "main", Gate: "pr-apply", ApplyOnMerge: true, MinApprovals: 1}
	with := func(change func(*project.Declaration, *project.Env)) *project.Declaration {
		env := weak
		d := &project.Declaration{Bot: &project.Bot{}}
		if change != nil {
			change(d, &env)
		}
		d.Bot.Envs = []project.Env{env}
		return d
	}
	type seen struct {
		Approvers []string
		Min       int
		Review    bool
		Applies   bool
	}
	for name, tt := range map[string]struct {
		strict *project.Declaration
		want   seen
	}{
		"who approves":    {with(func(_ *project.Declaration, e *project.Env) { e.Approvers = []string{"github:alice"} }), seen{[]string{"github:alice"}, 1, false, true}},
		"how many":        {with(func(_ *project.Declaration, e *project.Env) { e.MinApprovals = 2 }), seen{nil, 2, false, true}},
		"review of one":   {with(func(_ *project.Declaration, e *project.Env) { e.RequireReview = true }), seen{nil, 1, true, true}},
		"review of all":   {with(func(d *project.Declaration, _ *project.Env) { d.ReviewRules = true }), seen{nil, 1, true, true}},
		"nothing deploys": {with(func(_ *project.Declaration, e *project.Env) { e.ApplyOnMerge = false }), seen{nil, 1, false, false}},
	} {
		for where, at := range map[string][2]*project.Declaration{"at the base": {tt.strict, with(nil)}, "at the tip": {with(nil), tt.strict}} {
			t.Run(name+" "+where, func(t *testing.T) {
				t.Parallel()
				var got Target
				in := ApplyInput{Branch: "main", Env: "prod"}
				if err := errors.Join(got.bind(in, "prod", at[1]), got.hold(in, at[1], at[0])); err != nil {
					t.Fatal(err)
				}
				env := got.Policy.Env
				if diff := cmp.Diff(tt.want, seen{env.Approvers, env.MinApprovals, got.Policy.ReviewRules, env.ApplyOnMerge}); diff != "" {
					t.Errorf("policy (-want +got):\n%s", diff)
				}
			})
		}
	}
}
