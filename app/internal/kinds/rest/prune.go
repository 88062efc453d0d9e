package rest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/drivers/parallel"
)

// Removal is how a live resource is deleted.
type Removal struct {
	Exists bool
	// Identity tells the resource from a later one with its name. It may be empty.
	Identity string
	// Stays says why it cannot be deleted, except along with its parent.
	Stays string
	// Takes has the other resources that its deletion is known to destroy.
	Takes []kinds.Resource
	// Warning says what else is lost. It follows "Deleting ADDRESS".
	Warning string
	// Delete returns when the service has finished.
	Delete func(ctx context.Context) error
}

// ErrNoDelete marks the answer of a service that does not delete a resource by itself.
var ErrNoDelete = errors.New("the service refuses to delete it")

const wayOut = `to leave the removed resource behind, apply the step once with "delete": "never"`

type candidate struct {
	Declaration
	Removal
}

// prune adds the deletions to a plan, after its writes.
func (p Past) prune(ctx context.Context, plan *Plan) error {
	if !p.history.Prunes {
		return nil
	}
	existing, err := inspect(ctx, departed(p.earlier, p.now))
	if err != nil {
		return fmt.Errorf("%w; %s", err, wayOut)
	}
	var free []*candidate
	for _, c := range existing {
		held, reason, err := p.holds(c)
		switch {
		case err != nil:
			return err
		case !held:
			free = append(free, c)
		case reason != "":
			plan.Warnings = append(plan.Warnings, c.left(reason))
		}
	}
	var along []Change
	for _, c := range free {
		parentGoes := slices.ContainsFunc(free, func(parent *candidate) bool { return parent.Stays == "" && isBelow(c.ID, parent.ID) })
		switch {
		case c.Stays == "":
			plan.Changes = append(plan.Changes, c.change(parentGoes))
			plan.Warnings = append(plan.Warnings, p.losses(c)...)
		case parentGoes:
			along = append(along, c.change(parentGoes))
		default:
			plan.Warnings = append(plan.Warnings, c.left(c.Stays))
		}
	}
	plan.Changes = append(plan.Changes, along...)
	return nil
}

// inspect returns the resources that still exist.
func inspect(ctx context.Context, resources []Declaration) ([]*candidate, error) {
	var all []*candidate
	for _, r := range resources {
		all = append(all, &candidate{Declaration: r})
	}
	var errs parallel.Errors
	parallel.Each(Reads, all, func(c *candidate) {
		removal, err := c.Inspect(ctx)
		c.Removal = removal
		errs.Add(err)
	})
	return slices.DeleteFunc(all, func(c *candidate) bool { return !c.Exists }), errs.First()
}

// holds reports whether a step still needs a resource that would be deleted, and why. The reason is "" if the resource
// has only moved to another step.
func (p Past) holds(c *candidate) (held bool, reason string, err error) {
	for _, r := range append([]kinds.Resource{c.Resource}, c.Takes...) {
		member, itself, err := p.Holder(r.ID)
		if member == "" && err == nil && r.Alias != "" {
			member, itself, err = p.Holder(r.Alias)
		}
		switch {
		case err != nil:
			return false, "", err
		case member == "":
		case r.ID != c.ID:
			return true, fmt.Sprintf("step %s declares %s, which would be lost with it", member, r.Address), nil
		case itself:
			return true, "", nil
		default:
			return true, fmt.Sprintf("step %s still declares a part of it", member), nil
		}
	}
	return holding(p.now.Needed, c.ID) != "", "the step still reads it", nil
}

// losses warns of what a deletion destroys although the step never declared it.
func (p Past) losses(c *candidate) (warnings []string) {
	var undeclared []string
	for _, taken := range c.Takes {
		declares := func(version Inventory) bool {
			return slices.ContainsFunc(version.all(), func(r kinds.Resource) bool { return r.ID == taken.ID })
		}
		if !slices.ContainsFunc(p.earlier, declares) {
			undeclared = append(undeclared, taken.Address)
		}
	}
	if len(undeclared) > 0 {
		warnings = append(warnings, fmt.Sprintf("Deleting %s also loses these, which no step declares: %s.", c.Address, strings.Join(undeclared, ", ")))
	}
	if c.Warning != "" {
		warnings = append(warnings, fmt.Sprintf("Deleting %s %s.", c.Address, c.Warning))
	}
	return warnings
}

func (c *candidate) left(reason string) string {
	return fmt.Sprintf("%s is not deleted, because %s.", c.Address, reason)
}

func (c *candidate) change(parentGoes bool) Change {
	return Change{Address: c.Address, Type: c.Type, Exists: true, deletes: true, identity: c.Identity, Write: func(ctx context.Context) error {
		if c.Stays != "" { // it was deleted with its parent
			return nil
		}
		err := c.Delete(ctx)
		if err == nil || parentGoes && errors.Is(err, ErrNoDelete) {
			return nil
		}
		return fmt.Errorf("deleting %s: %w; %s", c.Address, err, wayOut)
	}}
}

// listed returns the changes with the deletions sorted by address. The order of deletion depends on which earlier
// versions exist, so it is not stable.
func (p Plan) listed() []Change {
	changes := slices.Clone(p.Changes)
	if first := slices.IndexFunc(changes, func(c Change) bool { return c.deletes }); first >= 0 {
		slices.SortFunc(changes[first:], func(a, b Change) int { return strings.Compare(a.Address, b.Address) })
	}
	return changes
}
