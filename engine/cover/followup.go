package cover

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Applied is the plan of an earlier merge whose changes a later plan also showed, and that may have been applied since.
type Applied struct {
	Side
	// Created has, by address, the [terraform.ObjectHash] of each object that its apply created.
	Created map[string]string
}

func (m *Merge) appliedPlans(member string) (plans []memberPlan) {
	if m.Applied == nil {
		return nil
	}
	for _, a := range m.Applied(member) {
		p := a.plan(member)
		p.created = a.Created
		plans = append(plans, p)
	}
	return plans
}

// followsUp reports whether now, an in-place update, is what remains of the approved change then, after an earlier
// merge has applied its own change to the same resource.
func followsUp(then, now change) bool {
	if now.Action != changeset.Update || len(then.earlier) == 0 {
		return false
	}
	if then.Action == changeset.Create || then.Action == changeset.Replace {
		if !slices.ContainsFunc(then.earlier, func(first change) bool { return first.Action == then.Action && first.made(now) }) {
			return false
		}
		then.Action = now.Action
		then.Disruption = now.Disruption
		then.object = now.object
		then.hashed = withObjectOf(then.hashed, now.hashed)
	}
	return uncoveredChange(then, now) == ""
}

// made reports whether applying c created the object that a later change acts on.
func (c change) made(later change) bool {
	names := []string{later.object, terraform.ObjectHash(c.Address, later.object), later.hashed[objectPath].Before}
	return c.created != "" && slices.Contains(names, c.created)
}

// afterEarlier returns the approved attribute with the fresh plan's old value, if applying an earlier merge explains
// why the old value has changed. Otherwise it returns then.
func (c change) afterEarlier(then, now attribute) attribute {
	for _, earlier := range c.earlier {
		a := earlier.attribute(now.path)
		if !a.written || a.sensitive {
			continue
		}
		if sameBefore(a, then) && coversAfter(a, now.oldAsNew()) {
			return then.withBeforeOf(now)
		}
	}
	return then
}
