package review

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// write is something that the apply does: a change to a resource or an output, an action, or a deferred read.
type write struct {
	// address has no instance keys.
	address string
	creates bool
	change  digest.Value
}

func writesOf(plan digest.Value) (writes []write) {
	add := func(address string, change digest.Value) {
		actions := tfjson.Scalars(change.Get("actions"))
		if creates := slices.Contains(actions, "create"); creates || slices.Contains(actions, "update") || slices.Contains(actions, "read") {
			writes = append(writes, write{states.WithoutKeys(address), creates, change})
		}
	}
	for _, r := range tfjson.Items(plan.Get("resource_changes")) {
		add(tfjson.TextAt(r, "address"), r.Get("change"))
	}
	for _, name := range plan.Get("output_changes").Keys() {
		add("output."+name, plan.Get("output_changes").Get(name))
	}
	for _, a := range tfjson.Items(plan.Get("action_invocations")) {
		change := digest.ObjectOf(map[string]digest.Value{"after": digest.ObjectOf(map[string]digest.Value{"config": a.Get("config_values")})})
		writes = append(writes, write{address: states.WithoutKeys(tfjson.TextAt(a, "address")), change: change})
	}
	return writes
}

// side returns an argument from one field of the change, such as "before" or "after". For an output, argument is
// empty.
func (c write) side(name, argument string) digest.Value {
	if argument == "" {
		return c.change.Get(name)
	}
	return c.change.Get(name).Get(argument)
}

// sets reports whether the plan has a new value for an argument.
func (c write) sets(argument string) bool {
	after := c.side("after", argument)
	if after.IsNull() {
		return false
	}
	return c.creates || !after.Equal(c.side("before", argument))
}

// leavesOpen reports whether the apply computes an argument, or a part of it.
func (c write) leavesOpen(argument string) bool {
	return tfjson.AnyTrue(c.side("after_unknown", argument)) || strings.HasSuffix(argument, "_wo") // write-only
}

func place(address, argument string) string { return strings.TrimSuffix(address+"."+argument, ".") }

// JudgeTokens reports whether the apply must plan again, because the plan holds a token that was issued to the
// plan's credentials. If the token is a planned value it only warns, because a new plan would differ from the
// approved one. plan has its volatile values marked.
func JudgeTokens(uses []rootconfig.Use, plan digest.Value) (replan bool, warnings []string) {
	if len(uses) == 0 {
		return false, nil
	}
	var needed, open []string
	writes := writesOf(plan)
	for _, u := range uses {
		if u.Kind == rootconfig.Configuration {
			needed = append(needed, u.Address)
		}
		for _, c := range writes {
			switch at := place(u.Address, u.Argument); {
			case c.address != u.Address:
			case u.Kind == rootconfig.Provisioner && c.creates:
				needed = append(needed, "the "+u.Argument+" of "+u.Address)
			case u.Kind == rootconfig.Provisioner:
			case c.leavesOpen(u.Argument) || slices.Contains(tfjson.Scalars(c.change.Get("actions")), "read"):
				open = append(open, at)
			case c.sets(u.Argument):
				warnings = append(warnings, fmt.Sprintf("%s may get a credential that %s issued to the plan identity, and the apply would use that one. "+
					"Use an ephemeral resource, or list the value in the root's volatile setting: the root is then planned again with the apply credentials.", at, u.Source))
			}
		}
	}
	if len(warnings) == 0 {
		needed = append(needed, open...)
	}
	if len(needed) > 0 {
		warnings = append(warnings, "A token from a data source may reach "+firstOf(needed)+", so the root is planned again with the apply credentials before it applies.")
	}
	return len(needed) > 0, slices.Compact(warnings)
}

// firstOf lists a few distinct names.
func firstOf(names []string) string {
	const shown = 5
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
