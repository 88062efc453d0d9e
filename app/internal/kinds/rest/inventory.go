package rest

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
)

// Inventory is what one version of a step declares.
type Inventory struct {
	Target string // as in Plan
	// Destinations are the step's projects, or its resource group.
	Destinations []string
	// Resources are in the order in which they are written.
	Resources []Declaration
	// Inline has the children that are fields of their parents. In an ID, * stands for any name.
	Inline []kinds.Resource
	// Needed has the IDs of resources that the step reads and does not deploy.
	Needed  []string
	Secrets []string
}

// Declaration is a resource in the files. A child's ID starts with its parent's and a slash.
type Declaration struct {
	kinds.Resource

	Type, Destination string
	// Fields may contain Unknown.
	Fields digest.Value
	// Inspect reads the resource in order to delete it.
	Inspect func(ctx context.Context) (Removal, error)
}

// Declared implements kinds.Lister.
func (d driver) Declared(ctx context.Context, t engine.Target) ([]kinds.Resource, error) {
	s := session{target: t}
	src, err := d.source(t)
	if err != nil {
		return nil, s.tell(ctx, err)
	}
	inventory, err := d.list(ctx, &s, src)
	if err != nil {
		return nil, s.tell(ctx, err)
	}
	resources := inventory.all()
	for i, r := range resources {
		resources[i].Address = s.mask(r.Address)
	}
	return resources, nil
}

// list returns the resources of one version of the step, and adds that version's secrets to the session.
func (d driver) list(ctx context.Context, s *session, src Source) (Inventory, error) {
	inventory, err := d.List(ctx, src, varsOf(s.target))
	s.listedSecrets = append(s.listedSecrets, inventory.Secrets...)
	return inventory, err
}

func (v Inventory) all() (resources []kinds.Resource) {
	for _, r := range v.Resources {
		resources = append(resources, r.Resource)
	}
	for _, r := range v.Inline {
		r.Inline = true
		resources = append(resources, r)
	}
	return resources
}

// departed returns what earlier versions declare for today's destination and the step no longer
// does, with each resource before those that it depends on.
func departed(earlier []Inventory, now Inventory) []Declaration {
	var all []Declaration
	for _, version := range slices.Backward(earlier) {
		moved := len(lists.Without(now.Destinations, version.Destinations)) > 0
		next := 0
		for _, r := range slices.Backward(version.Resources) {
			same := func(other Declaration) bool { return other.ID == r.ID }
			switch i := slices.IndexFunc(all, same); {
			case i >= 0:
				next = max(next, i+1)
			case slices.ContainsFunc(now.Resources, same), moved && !slices.Contains(now.Destinations, r.Destination):
			default:
				all = slices.Insert(all, next, r)
				next++
			}
		}
	}
	return all
}
