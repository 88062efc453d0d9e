// Package arm implements arm-deploy, which applies an ARM template one resource at a time.
package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Kind returns the kind arm-deploy.
func Kind() kinds.Kind {
	return rest.Spec{
		Name: "arm-deploy", Lexicon: "azure", Required: []string{"template", "resourceGroup"}, Optional: []string{"parameters", "location", "subscriptionId"},
		Files: []string{"template", "parameters"}, Open: open,
	}.Kind()
}

const publicCloud, groupVersion = "https://management.azure.com", "2021-04-01"

type deployment struct {
	client                                              rest.Client
	endpoint, tenant, subscription, groupName, location string
	template, parameters                                *project.Node

	group     value // what resourceGroup() returns
	resources []*resource
	loopNames map[string]bool
	changes   []rest.Change
	// answers caches reads by URL, so that the apply uses the values that its plan did.
	answers map[string]value
	secrets map[string]bool
	// supplied has the parameters that come from the credentials, by lower-case name.
	supplied map[string]string
	denied   map[string]bool // the IDs of settings that cannot be listed
	warnings []string

	expanded, planning, written bool
	secretReads, spent          int
}

var scopeName = regexp.MustCompile(`^[\pL\pN_().-]*[\pL\pN_()-]$`)

func open(_ context.Context, src rest.Source, vars rest.Vars) (_ rest.Deployment, err error) {
	d := &deployment{
		tenant: variable(vars, "TENANT_ID"), subscription: cmp.Or(src.Fields["subscriptionId"], variable(vars, "SUBSCRIPTION_ID")),
		groupName: src.Fields["resourceGroup"], location: region(src.Fields["location"]),
		loopNames: map[string]bool{}, answers: map[string]value{}, secrets: map[string]bool{},
		supplied: map[string]string{}, denied: map[string]bool{},
	}
	maps.Copy(d.denied, src.Denied)
	if d.endpoint, err = src.Endpoint(vars, "ARM_ENDPOINT", publicCloud); err != nil {
		return nil, err
	}
	switch {
	case !scopeName.MatchString(d.subscription):
		return nil, errors.New(`there is no valid subscription; set the step's "subscriptionId", or ARM_SUBSCRIPTION_ID in the credentials`)
	case !scopeName.MatchString(d.groupName):
		return nil, errors.New(`"resourceGroup" must be the group's name`)
	}
	d.client.Token, err = tokens(vars, d.endpoint, http.DefaultClient)
	return d, cmp.Or(d.parse(src, vars), err)
}

func region(name string) string { return strings.ToLower(strings.ReplaceAll(name, " ", "")) }

func (d *deployment) groupID() string {
	return "/subscriptions/" + d.subscription + "/resourceGroups/" + d.groupName
}

func (d *deployment) url(id, version string) string {
	return d.endpoint + (&url.URL{Path: id}).EscapedPath() + "?api-version=" + url.QueryEscape(version)
}

var errNoGroup = errors.New(`the resource group does not exist; create it, or set the step's "location"`)

// load reads the resource group, and then every resource.
func (d *deployment) load(ctx context.Context) error {
	address := d.url(d.groupID(), groupVersion)
	group, err := d.client.Get(ctx, address)
	if err != nil {
		return fmt.Errorf("reading resource group %s: %w", d.groupName, err)
	}
	switch d.group = group.Body; {
	case d.group.IsAbsent() && d.location == "":
		return errNoGroup
	case d.group.IsAbsent():
		d.group = digest.ObjectOf(map[string]value{"id": str(d.groupID()), "name": str(d.groupName), "location": str(d.location)})
		d.changes = append(d.changes, rest.Change{
			Address: "Microsoft.Resources/resourceGroups/" + d.groupName, Type: "Microsoft.Resources/resourceGroups",
			Attributes: []changeset.Attribute{{Path: "location", After: str(d.location)}},
			Write: func(ctx context.Context) error {
				_, err := d.put(ctx, rest.Request{URL: address, Body: digest.ObjectOf(map[string]value{"location": str(d.location)})}, true)
				return err
			},
		})
	case d.location != "" && d.location != region(rest.Text(d.group.Get("location"))):
		return fmt.Errorf(`resource group %s is in %s; correct or remove "location"`, d.groupName, d.group.Get("location"))
	}
	if err := (scope{deployment: d}).expand(ctx, get(d.template, "resources"), nil); err != nil {
		return err
	}
	var errs parallel.Errors
	parallel.Each(rest.Reads, d.resources, func(r *resource) { errs.Add(r.refresh(ctx)) })
	for _, r := range d.resources {
		d.answers[d.url(r.id, r.version)] = r.live.Body
	}
	d.expanded = true
	return errs.First()
}

// Plan implements rest.Deployment.
func (d *deployment) Plan(ctx context.Context) (rest.Plan, error) {
	d.planning = true
	defer func() { d.planning, d.spent = false, 0 }()
	err := d.load(ctx)
	for i := 0; err == nil && i < len(d.resources); i++ {
		err = d.resources[i].plan(ctx)
	}
	if err != nil {
		return rest.Plan{}, err
	}
	p := rest.Plan{Target: strings.TrimPrefix(d.endpoint, publicCloud) + d.groupID(), Changes: d.changes, Warnings: d.warnings, Private: len(d.supplied) > 0, Denied: d.denied}
	known, err := d.Outputs(ctx)
	for _, f := range orEmpty(get(d.template, "outputs")).Fields {
		if _, stays := known[f.Name]; !stays {
			p.Moves = append(p.Moves, f.Name)
		}
	}
	return p, err
}

// Outputs implements rest.Deployment. Azure stores none, so they are evaluated from the template.
func (d *deployment) Outputs(ctx context.Context) (map[string]engine.Output, error) {
	outputs := map[string]engine.Output{}
	if !d.expanded {
		if err := d.load(ctx); errors.Is(err, errNoGroup) {
			return outputs, nil
		} else if err != nil {
			return nil, err
		}
	}
	for _, f := range orEmpty(get(d.template, "outputs")).Fields {
		before := d.secretReads
		switch v, err := (scope{deployment: d}).output(ctx, f.Value); {
		case errors.Is(err, errNoProperty) && !d.planning && !d.written: // the apply may add it
		case err != nil:
			return nil, err
		case !v.IsAbsent() && !rest.Contains(v, rest.Unknown):
			outputs[f.Name] = engine.Output{Value: v, Sensitive: isSecure(f.Value) || d.secretReads > before}
		}
	}
	return outputs, nil
}

func (s scope) output(ctx context.Context, n *project.Node) (value, error) {
	if get(n, "condition") != nil {
		if on, err := s.typed(ctx, n, "condition", "b"); !isTrue(on) {
			return value{}, err
		}
	}
	if loop := get(n, "copy"); loop != nil {
		return s.list(ctx, loop)
	}
	return s.eval(ctx, get(n, "value"))
}

// Secrets implements rest.Deployment.
func (d *deployment) Secrets() []string { return slices.Sorted(maps.Keys(d.secrets)) }
