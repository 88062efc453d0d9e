// Package arm implements arm-deploy, which applies an ARM template one resource at a time.
package arm

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/project"
)

// Kind returns the kind arm-deploy.
func Kind() kinds.Kind {
	return rest.Spec{
		Name: "arm-deploy", Lexicon: "azure", Required: []string{"template", "resourceGroup"}, Optional: []string{"parameters", "location", "subscriptionId"},
		Files: []string{"template", "parameters"}, List: list,
		Open: func(_ context.Context, src rest.Source, vars rest.Vars) (rest.Deployment, error) {
			d, err := newDeployment(src, vars)
			if err != nil {
				return nil, err
			}
			return d, nil
		},
	}.Kind()
}

const publicCloud = "https://management.azure.com"

type deployment struct {
	client                     rest.Client
	endpoint, tenant, location string
	namesSubscription          bool // the step names the subscription, so credentials do not decide it
	root                       *template
	parameters                 *project.Node
	past                       rest.Past

	resources   []*resource // those that are deployed, of all modules
	changes     []rest.Change
	inventory   rest.Inventory
	assumptions []assumption
	memos       map[binding]memo
	fetched     map[idVersion]value
	// answers caches reads by URL, so that the apply uses the values that its plan did.
	answers map[string]value
	secrets map[string]bool
	// secretNumbers cannot be hidden by their text, which is too common.
	secretNumbers map[string]bool
	// supplied has the parameters that come from the credentials, by lower-case name.
	supplied map[string]string
	denied   map[string]bool // the IDs of settings that cannot be listed
	warnings []string

	operationsMu sync.Mutex
	operations   map[string]map[string]bool // by provider

	// modular turns on the tracking of unknown and secret values inside objects. It is off for a template without modules
	// or symbolic names, where it would change the digests of approved plans.
	modular bool

	expanded, planning, listing, written      bool
	secretReads, liveReads, entryCount, spent int
}

var scopeName = regexp.MustCompile(`^[\pL\pN_().-]*[\pL\pN_()-]$`)

func newDeployment(src rest.Source, vars rest.Vars) (_ *deployment, err error) {
	file := path.Base(src.Fields["template"])
	root := &template{
		place: place{cmp.Or(src.Fields["subscriptionId"], variable(vars, "SUBSCRIPTION_ID")), src.Fields["resourceGroup"]},
		name:  strings.TrimSuffix(file, path.Ext(file)), // as the Azure CLI names a deployment
	}
	d := &deployment{
		tenant: variable(vars, "TENANT_ID"), location: region(src.Fields["location"]), namesSubscription: src.Fields["subscriptionId"] != "",
		root: root, past: src.Past,
		memos: map[binding]memo{}, fetched: map[idVersion]value{}, answers: map[string]value{}, secrets: map[string]bool{}, secretNumbers: map[string]bool{},
		supplied: map[string]string{}, denied: map[string]bool{}, operations: map[string]map[string]bool{},
	}
	root.top = scope{deployment: d, in: root}
	maps.Copy(d.denied, src.Denied)
	d.endpoint, err = src.Endpoint(vars, "ARM_ENDPOINT", publicCloud)
	if err != nil {
		return nil, err
	}
	switch {
	case !scopeName.MatchString(root.subscription):
		return nil, errors.New(`there is no valid subscription; set the step's "subscriptionId", or ARM_SUBSCRIPTION_ID in the credentials`)
	case !scopeName.MatchString(root.groupName):
		return nil, errors.New(`"resourceGroup" must be the group's name`)
	}
	d.client.Token, err = tokens(vars, d.endpoint, http.DefaultClient)
	return d, cmp.Or(d.parse(src, vars), err)
}

func region(name string) string { return strings.ToLower(strings.ReplaceAll(name, " ", "")) }

func (d *deployment) target() string {
	return strings.TrimPrefix(d.endpoint, publicCloud) + d.root.groupID()
}

func (d *deployment) warn(text string) {
	if !slices.Contains(d.warnings, text) {
		d.warnings = append(d.warnings, text)
	}
}

func (d *deployment) url(id, version string) string {
	return d.endpoint + (&url.URL{Path: id}).EscapedPath() + "?api-version=" + url.QueryEscape(version)
}

// load reads the resource group, and then every resource.
func (d *deployment) load(ctx context.Context) error {
	if err := d.planGroup(ctx); err != nil {
		return err
	}
	if err := d.root.top.expand(ctx, d.root); err != nil {
		return err
	}
	var errs parallel.Errors
	parallel.Each(rest.Reads, d.resources, func(r *resource) { errs.Add(r.refresh(ctx)) })
	for _, r := range d.resources {
		d.answers[d.url(r.id, r.version)] = r.live.Body
	}
	d.setExpanded(true)
	return errs.First()
}

// Plan implements rest.Deployment.
func (d *deployment) Plan(ctx context.Context) (rest.Plan, error) {
	d.planning = true
	defer d.forget()
	defer func() { d.planning = false }()
	err := d.load(ctx)
	if err == nil {
		err = visitAll(ctx, d.root.entries)
	}
	if err != nil {
		return rest.Plan{}, err
	}
	known, err := d.Outputs(ctx)
	p := rest.Plan{Target: d.target(), Changes: d.changes, Warnings: d.warnings, Private: len(d.supplied) > 0, Denied: d.denied}
	for _, f := range orEmpty(get(d.root.node, "outputs")).Fields {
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
		if err := d.load(ctx); errors.Is(err, kinds.ErrNeedsUpstream) {
			return outputs, nil
		} else if err != nil {
			return nil, err
		}
	}
	for _, f := range orEmpty(get(d.root.node, "outputs")).Fields {
		before := d.secretReads
		switch v, err := d.root.top.output(ctx, f.Value); {
		case errors.Is(err, errNoProperty) && !d.planning && !d.written: // ignore it: the apply may add the property
		case err != nil:
			return nil, err
		case !v.IsAbsent() && !rest.Contains(v, rest.Unknown):
			outputs[f.Name] = engine.Output{Value: v, Sensitive: isSecure(f.Value) || d.secretReads > before || d.holdsSecret(v)}
		}
	}
	return outputs, nil
}

func (s scope) output(ctx context.Context, n *project.Node) (v value, err error) {
	switch on, err := s.enabled(ctx, n); {
	case errors.Is(err, errTooEarly) && s.modular:
		return str(rest.Unknown), nil
	case !on:
		return value{}, err
	}
	if loop := get(n, "copy"); loop != nil {
		v, err = s.list(ctx, loop)
	} else {
		v, err = s.eval(ctx, get(n, "value"))
	}
	if s.modular {
		v = s.secure(n, v)
	}
	return v, err
}
