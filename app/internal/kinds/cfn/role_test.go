package cfn

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine/digest"
)

func TestAServiceRoleIsShownAndBound(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::123456789012:role/"
	a := newAccount(t)
	named := func(name string) string { return "roleArn: '" + role + name + "'" }
	p := a.plan(item(""), named("a"))
	a.shows(p, "[create Item create stack/app RoleARN:>"+role+"a] []")
	if other := a.plan(item(""), named("b")); other.Engine == p.Engine || digest.Same(*other.Part.Member.PlanDigest, *p.Part.Member.PlanDigest) {
		t.Error("the approval does not bind the role")
	}
	a.apply(p)
	contains(t, fmt.Sprint(a.plan(item(""), "").Warnings), "keeps the service role "+role+"a")
	contains(t, fmt.Sprint(a.plan(item(""), named("b")).Warnings), role+"b with its next change")
	a.With(func(s *cfntest.State) {
		if len(s.Passed) != 1 {
			t.Errorf("passed %q, want only the apply's role", s.Passed)
		}
		s.Stacks["app"].Role = role + "deleted"
	})
	p = a.plan(item("Value: b"), named("b"))
	a.shows(p, "[update Item Value:>b update stack/app RoleARN:"+role+"deleted>"+role+"b] []")
	a.apply(p)
	if p := a.plan(item("Value: b"), named("b")); !p.NoChanges || len(p.Warnings) > 0 {
		t.Errorf("the role was not set: %q", p.Warnings)
	}
}
