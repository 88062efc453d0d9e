package terraform

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// DestroyOrder returns the dependencies that a group's state needs so that readers destroy first. Terraform
// orders destroys by the dependencies in the state, and members have none on each other there. upstream lists,
// by member ID, the members that it depends on, directly or not.
//
// The result maps a resource of the joined state to the resources whose destroys must wait for it. It links only
// resources that the plan destroys, so that it stays small.
func DestroyOrder(plan digest.Value, upstream map[string][]string) map[string][]string {
	destroyed, destroying := map[string][]string{}, map[string][]string{} // by member
	createsFirst := map[string]bool{}
	for _, resource := range items(plan.Get("resource_changes")) {
		action, disruption, _ := actionOf(resource.Get("change").Get("actions")) // Part reports an unknown action
		if textOf(resource, "mode") == "data" || !(changeset.Entry{Lexicon: lexicon, Action: action, Disruption: disruption}).Destroys() {
			continue
		}
		address := textOf(resource, "address")
		id, _, _ := strings.Cut(strings.TrimPrefix(address, "module."), ".")
		stored := states.WithoutKeys(cmp.Or(textOf(resource, "previous_address"), address))
		destroyed[id], destroying[id] = append(destroyed[id], states.WithoutKeys(address)), append(destroying[id], stored)
		createsFirst[stored] = createsFirst[stored] || disruption == "replace"
	}
	order := map[string][]string{}
	for id, readers := range destroying {
		var later []string
		for _, up := range upstream[id] {
			later = append(later, destroyed[up]...)
		}
		later = slices.Compact(slices.Sorted(slices.Values(later)))
		for _, reader := range readers {
			// Terraform creates a new object only after the destroys of its dependencies, so linking a create_before_destroy reader
			// would form a cycle.
			if len(later) > 0 && !createsFirst[reader] {
				order[reader] = later
			}
		}
	}
	return order
}
