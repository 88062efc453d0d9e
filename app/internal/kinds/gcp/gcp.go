// Package gcp implements gcp-apply, which applies Config Connector manifests through the REST APIs.
package gcp

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/oauth2/google"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
)

// Kind returns the kind gcp-apply.
func Kind() kinds.Kind {
	return rest.Spec{
		Name: "gcp-apply", Lexicon: "gcp", Required: []string{"manifest"}, Optional: []string{"project"}, Files: []string{"manifest"},
		List: list, Check: checkKinds, AlsoDeployedBy: []string{"kubectl-apply"},
		Open: func(ctx context.Context, src rest.Source, vars rest.Vars) (rest.Deployment, error) {
			return read(ctx, src, vars)
		},
	}.Kind()
}

type deployment struct {
	client      rest.Client
	endpoint    string // "" for Google's
	project     string // the step's, or ""
	past        rest.Past
	objects     []*object
	warnings    []string
	newAccounts []string // the addresses of those that this apply creates
}

// order puts each kind after those that it can refer to.
var order = []string{"IAMServiceAccount", "StorageBucket", "PubSubTopic", "PubSubSubscription", "SecretManagerSecret", "RunService"}

func read(ctx context.Context, src rest.Source, vars rest.Vars) (_ *deployment, err error) {
	d := &deployment{project: src.Fields["project"], past: src.Past}
	d.endpoint, err = src.Endpoint(vars, "GCP_ENDPOINT_URL", "")
	if err != nil {
		return nil, err
	}
	for _, f := range src.Files["manifest"] {
		nodes, parseErr := documents(f)
		err = cmp.Or(err, parseErr)
		for _, n := range nodes {
			err = cmp.Or(err, d.add(n, src.Fields["project"], cmp.Or(vars["GOOGLE_CLOUD_PROJECT"], vars["GOOGLE_PROJECT"])))
		}
	}
	for _, o := range d.objects {
		err = cmp.Or(err, d.convert(o))
	}
	if err != nil {
		return nil, err
	}
	if len(d.objects) == 0 {
		d.warnings = append(d.warnings, src.Fields["manifest"]+" has no objects.")
	}
	slices.SortStableFunc(d.objects, func(a, b *object) int { return slices.Index(order, a.kind) - slices.Index(order, b.kind) })
	d.client.Token, err = tokens(ctx, vars)
	return d, err
}

// tokens returns a source of access tokens for the credentials in vars. It never falls back to the machine's own
// identity.
func tokens(ctx context.Context, vars rest.Vars) (func(context.Context) (string, error), error) {
	if vars["GOOGLE_IMPERSONATE_SERVICE_ACCOUNT"] != "" {
		return nil, errors.New("GOOGLE_IMPERSONATE_SERVICE_ACCOUNT is not supported; use a credentials file that impersonates the account")
	}
	if token := cmp.Or(vars["GOOGLE_OAUTH_ACCESS_TOKEN"], vars["CLOUDSDK_AUTH_ACCESS_TOKEN"]); token != "" {
		return func(context.Context) (string, error) { return token, nil }, nil
	}
	key := []byte(cmp.Or(vars["GOOGLE_CREDENTIALS"], vars["GOOGLE_APPLICATION_CREDENTIALS"]))
	if !json.Valid(key) {
		key, _ = os.ReadFile(string(key)) // the error could quote a key
	}
	parsed, _ := digest.Decode(key)
	credentials, err := google.CredentialsFromJSONWithType(ctx, key, google.CredentialsType(rest.Text(parsed.Get("type"))), "https://www.googleapis.com/auth/cloud-platform")
	if err != nil {
		return nil, errors.New("the credentials have no Google identity; set GOOGLE_OAUTH_ACCESS_TOKEN, or GOOGLE_APPLICATION_CREDENTIALS to a readable credentials file")
	}
	return func(context.Context) (string, error) {
		token, err := credentials.TokenSource.Token()
		if err != nil {
			return "", err
		}
		return token.AccessToken, nil
	}, nil
}

func (d *deployment) url(o *object, pattern string) string {
	return cmp.Or(d.endpoint, "https://"+o.host+".googleapis.com") + "/" + o.fill(pattern)
}

// Google leaves out zero values, except in labels and lifecycle conditions.
var dialect = rest.Dialect{Same: func(at string, want, live digest.Value) bool {
	zero := slices.Contains([]string{"false", "0", `""`, "[]"}, want.String()) && !strings.HasPrefix(at, "lifecycle.rule.") && !strings.HasPrefix(at, "labels")
	return zero && live.IsAbsent() || at == "location" && strings.EqualFold(rest.Text(want), rest.Text(live))
}, Whole: []string{"lifecycle.rule.condition", "expirationPolicy", "template.containers.env", "template.volumes"}}

func (o *object) failed(verb string, err error) error {
	if err == nil {
		return nil
	}
	return problem(o.node, fmt.Sprintf("%s %s: %v", verb, o.address(), err))
}

// Plan implements rest.Deployment.
func (d *deployment) Plan(ctx context.Context) (rest.Plan, error) {
	var errs parallel.Errors
	parallel.Each(rest.Reads, d.objects, func(o *object) {
		resp, err := d.client.Get(ctx, d.url(o, o.path))
		o.live = resp.Body
		errs.Add(o.failed("reading", err))
	})
	p := rest.Plan{Target: d.target(), Warnings: d.warnings}
	for _, o := range d.objects {
		change, err := d.change(o)
		errs.Add(err)
		p.Changes = append(p.Changes, change)
		if omitted := o.omitted(); len(omitted) > 0 && d.past.IsNew(o.id()) {
			p.Warnings = append(p.Warnings, fmt.Sprintf("%s exists already, and keeps these fields that the manifest leaves out: %s.", o.address(), strings.Join(omitted, ", ")))
		}
	}
	return p, errs.First()
}

func (d *deployment) projects() []string {
	projects := map[string]bool{d.project: true}
	for _, o := range d.objects {
		projects[o.project] = true
	}
	delete(projects, "")
	return slices.Sorted(maps.Keys(projects))
}

func (d *deployment) target() string {
	return cmp.Or(strings.TrimSpace(strings.Join(d.projects(), ",")+" "+d.endpoint), "no project")
}

// compare returns a live resource as the manifest wants it, with all differences.
func (d *deployment) compare(o *object, live digest.Value) rest.Cleared {
	merged, changes := dialect.Merge(o.body, live)
	result := d.past.Clear(dialect, o.id(), o.body, merged, o.fate)
	result.Attributes = append(changes, result.Attributes...)
	return result
}

func (d *deployment) change(o *object) (rest.Change, error) {
	result := d.compare(o, o.live)
	patch := map[string]digest.Value{}
	for _, a := range result.Attributes {
		top := topField(a.Path)
		if !o.live.IsAbsent() && slices.Contains(o.immutable, top) {
			return rest.Change{}, problem(o.node, fmt.Sprintf("%s of %s cannot be changed; restore it, or use a new name", a.Path, o.address()))
		}
		patch[top] = result.Body.Get(top)
	}
	// Cloud Run stores the fields of a service that did not start.
	ready := digest.StringOf("CONDITION_SUCCEEDED")
	if state := o.live.Get("terminalCondition").Get("state"); !state.IsAbsent() && !state.Equal(ready) {
		result.Attributes = append(result.Attributes, changeset.Attribute{Path: "terminalCondition.state", Before: state, After: ready})
	}
	_, declared := dialect.Merge(o.body, digest.Value{})
	return rest.Change{
		Address: o.address(), Type: o.kind, Exists: !o.live.IsAbsent(), Attributes: result.Attributes, Declared: declared,
		Concealed: result.Concealed, Staying: result.Staying,
		Write: func(ctx context.Context) error { return o.failed("writing", d.write(ctx, o, patch)) },
	}, nil
}

// Outputs implements rest.Deployment. A manifest declares none.
func (*deployment) Outputs(context.Context) (map[string]engine.Output, error) {
	return map[string]engine.Output{}, nil
}

// Secrets implements rest.Deployment.
func (*deployment) Secrets() []string { return nil }
