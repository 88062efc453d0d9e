package terraform

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// ErrNotPlan is returned for JSON that Part would misread as a plan without changes.
var ErrNotPlan = errors.New("not a plan; run `terraform plan -out=FILE`, then `terraform show -json FILE`")

// Check refuses JSON that is not a plan. Part does not, because its result for {} is part of the published format.
func Check(plan digest.Value) error {
	has := func(key string) bool { return !plan.Get(key).IsNull() }
	switch version := textOf(plan, "format_version"); {
	case has("values") || has("lineage"):
		return fmt.Errorf("this is a state, %w", ErrNotPlan)
	case !slices.ContainsFunc([]string{"planned_values", "resource_changes", "output_changes", "action_invocations", "errored"}, has):
		return fmt.Errorf("it has neither planned_values nor resource_changes, so it is %w", ErrNotPlan)
	case version != "" && !strings.HasPrefix(version, "0.") && !strings.HasPrefix(version, "1."):
		return fmt.Errorf("plan format_version %q is not supported; upgrade chant", shorten(version))
	}
	return nil
}
