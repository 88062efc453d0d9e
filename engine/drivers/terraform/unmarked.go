package terraform

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// unmarkedSecrets returns the sensitive inputs of terraform_data resources. Terraform copies them
// to "output" without their mark, so everything that uses one would show it. unknown reports
// that the apply generates such a value.
func unmarkedSecrets(plan digest.Value) (values []string, unknown bool) {
	var s sensitive
	for _, r := range itemsOf(plan.Get("resource_changes")) {
		if kind, _ := r.Get("type").Text(); kind != "terraform_data" {
			continue
		}
		input := func(side string) digest.Value { return r.Get("change").Get(side).Get("input") }
		s.marked(input("before"), input("before_sensitive"))
		s.marked(input("after"), input("after_sensitive"))
		unknown = unknown || anyTrue(input("after_sensitive")) && anyTrue(input("after_unknown"))
	}
	return slices.DeleteFunc(s, func(v string) bool { return len(v) < minTextSecret }), unknown
}

func anyTrue(v digest.Value) bool {
	is, _ := v.Bool()
	return is || slices.ContainsFunc(itemsOf(v), anyTrue)
}

// shownPlan is a plan with the marks that decide what reviewers see. No digest is made of it.
func shownPlan(plan digest.Value, readsSecrets bool) digest.Value {
	if readsSecrets {
		return plans.Hide(plan)
	}
	secrets, _ := unmarkedSecrets(plan)
	if len(secrets) == 0 {
		return plan
	}
	return plans.HideWhere(plan, func(v digest.Value) bool {
		text := strings.Join(scalarsIn(v), "\n")
		return slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(text, secret) })
	})
}
