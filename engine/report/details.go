package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Details are what a reviewer sees of one member's plan besides its resource changes.
type Details struct {
	terraform.Details

	Warnings []string `json:"warnings,omitempty"`
}

// NewDetails combines a plan's details with the planner's warnings. Terraform reports a failed
// check in both, and it is listed once.
func NewDetails(plan terraform.Details, warnings []string) Details {
	d := Details{Details: plan}
	for _, w := range warnings {
		if len(plan.FailedChecks) == 0 || !strings.HasPrefix(w, "Check block assertion failed") {
			d.Warnings = append(d.Warnings, w)
		}
	}
	for _, pattern := range plan.Unmatched {
		d.Warnings = append(d.Warnings, fmt.Sprintf("volatile: `%s` matches no attribute or output of this plan; correct or remove it", pattern))
	}
	return d
}

// Changes reports whether an output changes or a resource moves.
func (d Details) Changes() bool { return len(d.Outputs)+len(d.Moved) > 0 }

// Empty reports whether there is nothing to show.
func (d Details) Empty() bool {
	return !d.Changes() && !d.Unchecked && d.Varying == nil && len(d.Actions)+len(d.FailedChecks)+len(d.Partial)+len(d.Volatile)+len(d.Warnings)+len(d.Findings)+len(d.Causes)+len(d.Resources) == 0
}

// Problems returns the failed checks and warnings as plain text.
func (d Details) Problems() []string {
	var out []string
	for _, c := range d.FailedChecks {
		out = append(out, strings.TrimSuffix(c.Address+" failed: "+strings.Join(c.Messages, " "), ": "))
	}
	for _, f := range d.Findings {
		if f.Level != terraform.Passed {
			out = append(out, strings.TrimSpace(fmt.Sprintf("policy %s, %s: %s\n%s", f.Policy, f.Level, f.Message, f.Output)))
		}
	}
	if v := d.Varying; v != nil {
		out = append(out, fmt.Sprintf("no approval covers values that differ in every plan: %s. Make them constant, or accept any value there: add to %s: %s", strings.Join(v.Patterns, ", "), v.Where, v.Block))
	}
	return append(out, d.Warnings...)
}

// Problems returns the failed checks and warnings of all members, each prefixed with its member.
func Problems(details map[string]Details) []string {
	var out []string
	for _, member := range slices.Sorted(maps.Keys(details)) {
		for _, p := range details[member].Problems() {
			out = append(out, member+": "+p)
		}
	}
	return out
}
