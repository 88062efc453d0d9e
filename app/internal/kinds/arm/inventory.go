package arm

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// list returns the resources that a template declares, without comparing them with Azure. Values that it reads from other
// resources stay unknown.
func list(ctx context.Context, src rest.Source, vars rest.Vars) (rest.Inventory, error) {
	d, err := newDeployment(src, vars)
	if err != nil {
		return rest.Inventory{}, err
	}
	d.listing = true
	d.modular = true
	d.inventory = rest.Inventory{Target: d.target(), Destinations: []string{strings.ToLower(d.root.groupID())}}
	err = d.root.top.expand(ctx, d.root)
	if err == nil {
		d.addExisting(ctx, d.root)
		d.setExpanded(true)
		err = visitAll(ctx, d.root.entries)
	}
	// A lock is listed last, so that it is deleted before what it protects.
	slices.SortStableFunc(d.inventory.Resources, func(a, b rest.Declaration) int { return lockRank(a) - lockRank(b) })
	d.inventory.Secrets = d.Secrets()
	return d.inventory, err
}

func lockRank(r rest.Declaration) int {
	return strings.Count(r.ID, "/providers/microsoft.authorization/locks/")
}

func (d *deployment) addExisting(ctx context.Context, t *template) {
	for _, r := range t.entries {
		if r.nested != nil {
			d.addExisting(ctx, r.nested)
		}
		if !r.existing {
			continue
		}
		if on, _ := r.enabled(ctx, r.node); on && r.locate(ctx) == nil { // skip errors: an unused one need not be valid
			d.inventory.Needed = append(d.inventory.Needed, strings.ToLower(r.id))
		}
	}
}

func (d *deployment) listed(id string) kinds.Resource {
	inOwnSubscription := strings.HasPrefix(strings.ToLower(id), "/subscriptions/"+strings.ToLower(d.root.subscription)+"/")
	return kinds.Resource{ID: strings.ToLower(id), Address: d.addressOf(id), Exact: d.namesSubscription || !inOwnSubscription}
}

// declare adds the resource to the inventory.
func (r *resource) declare(ctx context.Context) error {
	if r.unnamed {
		return nil
	}
	fields, err := r.body(ctx)
	r.inventory.Resources = append(r.inventory.Resources, rest.Declaration{
		Resource: r.listed(r.id), Type: r.typ, Destination: r.inventory.Destinations[0], Fields: fields, Inspect: r.inspect,
	})
	for _, child := range inlineChildren(rest.Field(fields, "properties")) {
		r.inventory.Inline = append(r.inventory.Inline, r.listed(r.id+"/"+child))
	}
	return err
}

// inlineChildren returns the type and name of each property that may also be a resource, such as subnets/web.
func inlineChildren(properties value) (children []string) {
	if isUnknown(properties) {
		return []string{"*"}
	}
	for _, key := range properties.Keys() {
		v := properties.Get(key)
		if isUnknown(v) || strings.EqualFold(key, "administrators") && !blank(v) {
			children = append(children, childType(key)+"/*")
		}
		for _, item := range rest.Items(v) {
			switch name := rest.Field(item, "name"); {
			case v.Kind() != digest.Array:
			case isUnknown(item) || isUnknown(name):
				children = append(children, childType(key)+"/*")
			case rest.Text(name) != "":
				children = append(children, childType(key)+"/"+rest.Text(name))
			}
		}
	}
	return children
}

// childType returns the type of the children in a property.
func childType(property string) string {
	if strings.EqualFold(property, "agentPoolProfiles") {
		return "agentPools"
	}
	return property
}
