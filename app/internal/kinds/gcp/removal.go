package gcp

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// deletionPolicy is Config Connector's annotation that keeps a resource when its object is removed.
const deletionPolicy = domain + "deletion-policy"

var losses = map[string]string{
	"StorageBucket":       "fails unless it is empty, because chant deletes no objects",
	"PubSubSubscription":  "drops its unacknowledged messages",
	"PubSubTopic":         "drops the messages that it retains",
	"SecretManagerSecret": "destroys all of its versions",
	"IAMServiceAccount":   "ends its keys, and a new account with its name does not get its roles",
}

// id returns the resource's full name. That of a bucket has no project, because bucket names are global.
func (o *object) id() string { return o.host + ".googleapis.com/" + o.fill(o.path) }

func (o *object) resource() kinds.Resource {
	return kinds.Resource{ID: o.id(), Address: o.address(), Exact: o.exact, Alias: kinds.ConnectorAlias(o.kind, o.name)}
}

func list(ctx context.Context, src rest.Source, vars rest.Vars) (rest.Inventory, error) {
	d, err := read(ctx, src, vars)
	if err != nil {
		return rest.Inventory{}, err
	}
	inventory := rest.Inventory{Target: d.target(), Destinations: d.projects()}
	for _, o := range d.objects {
		inventory.Resources = append(inventory.Resources, rest.Declaration{
			Resource: o.resource(), Type: o.kind, Destination: o.project, Fields: o.body,
			Inspect: func(ctx context.Context) (rest.Removal, error) { return d.inspect(ctx, o) },
		})
	}
	return inventory, nil
}

func (d *deployment) inspect(ctx context.Context, o *object) (rest.Removal, error) {
	resp, err := d.client.Get(ctx, d.url(o, o.path))
	live := resp.Body
	if err != nil || live.IsAbsent() {
		return rest.Removal{}, o.failed("reading", err)
	}
	removal := rest.Removal{
		Exists: true, Warning: losses[o.kind],
		Identity: rest.Text(cmp.Or(live.Get("timeCreated"), live.Get("createTime"), live.Get("uniqueId"))),
		Delete:   func(ctx context.Context) error { return d.delete(ctx, o, live) },
	}
	if text(o.node.Get("metadata").Get("annotations").Get(deletionPolicy)) == "abandon" {
		removal.Stays = "its deletion-policy is abandon"
	}
	if o.kind == "PubSubTopic" {
		removal.Takes, err = d.subscriptions(ctx, o)
	}
	return removal, o.failed("listing the subscriptions of", err)
}

// subscriptions lists those of a topic. Deleting it detaches them for good.
func (d *deployment) subscriptions(ctx context.Context, topic *object) (all []kinds.Resource, _ error) {
	for page := ""; ; {
		resp, err := d.client.Get(ctx, d.url(topic, topic.path)+"/subscriptions?pageToken="+url.QueryEscape(page))
		for _, name := range rest.Items(resp.Body.Get("subscriptions")) {
			o := object{api: apis["PubSubSubscription"], kind: "PubSubSubscription"}
			o.project, o.name, _ = strings.Cut(strings.TrimPrefix(rest.Text(name), "projects/"), "/subscriptions/")
			all = append(all, o.resource())
		}
		page = rest.Text(resp.Body.Get("nextPageToken"))
		if err != nil || page == "" {
			return all, err
		}
	}
}

func (d *deployment) delete(ctx context.Context, o *object, live digest.Value) error {
	address := d.url(o, o.path)
	switch o.host { // Pub/Sub and IAM have no conditional delete
	case "storage":
		address += "?ifMetagenerationMatch=" + url.QueryEscape(rest.Text(live.Get("metageneration")))
	case "secretmanager", "run":
		address += "?etag=" + url.QueryEscape(rest.Text(live.Get("etag")))
	}
	resp, err := d.client.Do(ctx, rest.Request{Method: http.MethodDelete, URL: address})
	switch {
	case resp.Status == http.StatusNotFound:
		return nil
	case err != nil:
		return err
	}
	return d.await(ctx, o, resp)
}
