package review

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/internal/search"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// unmarkedSecrets returns the sensitive inputs of terraform_data resources. Terraform copies them
// to "output" without their mark, so everything that uses one would show it.
func unmarkedSecrets(plan digest.Value) (values []string) {
	for _, r := range tfjson.Items(plan.Get("resource_changes")) {
		if kind, _ := r.Get("type").Text(); kind != "terraform_data" {
			continue
		}
		input := func(side string) digest.Value { return r.Get("change").Get(side).Get("input") }
		for _, side := range []string{"before", "after"} {
			values = append(values, secrets.Texts(secrets.InValue(input(side), input(side+"_sensitive")))...)
		}
	}
	return slices.DeleteFunc(values, func(v string) bool { return len(v) < secrets.MinMasked })
}

// withUnmarked marks each attribute that contains one of some values.
func withUnmarked(plan digest.Value, values []string) digest.Value {
	if len(values) == 0 {
		return plan
	}
	finder := search.New(values)
	return plans.HideWhere(plan, func(v digest.Value) bool {
		matches, _ := finder.Find(strings.Join(tfjson.Scalars(v), "\n"))
		return len(matches) > 0
	})
}
