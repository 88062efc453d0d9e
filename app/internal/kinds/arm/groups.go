package arm

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

const groupVersion = "2021-04-01"

// place is a resource group, or a subscription if groupName is empty.
type place struct{ subscription, groupName string }

func (p place) groupID() string {
	if p.groupName == "" {
		return "/subscriptions/" + p.subscription
	}
	return "/subscriptions/" + p.subscription + "/resourceGroups/" + p.groupName
}

// relative shortens the ID of a resource in the group, and leaves any other.
func (p place) relative(id string) string {
	if prefix := p.groupID() + "/providers/"; len(id) > len(prefix) && strings.EqualFold(id[:len(prefix)], prefix) {
		return id[len(prefix):]
	}
	return id
}

func (p place) absolute(id string) string {
	if strings.HasPrefix(id, "/") {
		return strings.TrimSuffix(id, "/")
	}
	return p.groupID() + "/providers/" + id
}

// standIn returns a value for resourceGroup() when the group cannot be read.
func (p place) standIn(location string) value {
	return digest.ObjectOf(map[string]value{"id": str(p.groupID()), "name": str(p.groupName), "location": str(location)})
}

// placement evaluates subscriptionId and resourceGroup. An empty one means that of the template.
func (r *resource) placement(ctx context.Context) (place, error) {
	var err error
	field := func(name, standard string) string {
		if get(r.node, name) == nil {
			return standard
		}
		v, problem := r.typed(ctx, r.node, name, "s")
		text := cmp.Or(rest.Text(v), standard)
		if problem == nil && !scopeName.MatchString(text) {
			problem = fmt.Errorf("%q is not a valid %s; correct it", text, name)
		}
		err = cmp.Or(err, problem)
		return text
	}
	p := place{field("subscriptionId", r.owner.subscription), field("resourceGroup", r.owner.groupName)}
	if get(r.node, "subscriptionId") != nil && get(r.node, "resourceGroup") == nil {
		p.groupName = ""
	}
	return p, err
}

// missingError is about something that an upstream step may create.
type missingError string

func (e missingError) Error() string { return string(e) }
func (missingError) Unwrap() error   { return kinds.ErrNeedsUpstream }

const errNoGroup = missingError(`the resource group does not exist; create it, or set the step's "location"`)

// fetch reads a resource that names depend on, and caches it. The value is absent if the resource does not exist. While
// resources are only listed, a refusal counts as that too, because the steps of other accounts are also listed.
func (d *deployment) fetch(ctx context.Context, id, version string) (value, error) {
	key := idVersion{strings.ToLower(id), version}
	if v, cached := d.fetched[key]; cached {
		return v, nil
	}
	resp, err := d.client.Get(ctx, d.url(id, version))
	switch {
	case d.listing && slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}, resp.Status):
		resp.Body = value{}
	case err != nil:
		return value{}, fmt.Errorf("%w: %s: %w", kinds.ErrUnavailable, id, err)
	}
	d.fetched[key] = resp.Body
	return resp.Body, nil
}

type idVersion struct{ id, version string }

// group returns the value of resourceGroup().
func (d *deployment) group(ctx context.Context, p place) (value, error) {
	group, err := d.fetch(ctx, p.groupID(), groupVersion)
	switch {
	case err != nil || !group.IsAbsent():
		return group, err
	case d.listing || strings.EqualFold(p.groupID(), d.root.groupID()):
		return p.standIn(cmp.Or(d.location, "unknown")), nil
	}
	return value{}, fmt.Errorf("resource group %s %w", p.groupName, errMissing)
}

const errMissing = missingError("does not exist; create it, or deploy it in a component that this one depends on")

// planGroup reads the step's resource group, and plans to create it if it is missing.
func (d *deployment) planGroup(ctx context.Context) error {
	switch group, err := d.fetch(ctx, d.root.groupID(), groupVersion); {
	case err != nil:
		return err
	case group.IsAbsent() && d.location == "":
		return errNoGroup
	case group.IsAbsent():
		d.changes = append(d.changes, rest.Change{
			Address: "Microsoft.Resources/resourceGroups/" + d.root.groupName, Type: "Microsoft.Resources/resourceGroups",
			Attributes: []changeset.Attribute{{Path: "location", After: str(d.location)}}, Write: d.createGroup,
		})
	case d.location != "" && d.location != region(rest.Text(group.Get("location"))):
		return fmt.Errorf(`resource group %s is in %s; correct or remove "location"`, d.root.groupName, group.Get("location"))
	}
	return nil
}

func (d *deployment) createGroup(ctx context.Context) error {
	body := digest.ObjectOf(map[string]value{"location": str(d.location)})
	_, err := d.put(ctx, rest.Request{URL: d.url(d.root.groupID(), groupVersion), Body: body}, true)
	return err
}
