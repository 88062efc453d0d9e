package kubectl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// declaration is what one version of a step declares.
type declaration struct {
	step      step
	server    string
	objects   []object
	resources []kinds.Resource
}

// Declared implements kinds.Lister.
func (d driver) Declared(ctx context.Context, t engine.Target) ([]kinds.Resource, error) {
	found, err := d.declaration(ctx, t)
	return found.resources, err
}

func (d driver) declaration(ctx context.Context, t engine.Target) (found declaration, err error) {
	p := newPlan(t)
	src, err := p.read(t)
	if err != nil {
		return found, p.masked(err)
	}
	err = d.connect(t, p, nil, func(c *client) error {
		return c.rt.Pool.Do(ctx, func() error {
			found, err = c.declaration(ctx, p.step, src)
			return err
		})
	})
	return found, p.masked(err)
}

func (c *client) declaration(ctx context.Context, s step, src *source) (declaration, error) {
	found := declaration{step: s, server: c.server}
	objects, err := c.render(ctx, src, s.Stack)
	if err != nil {
		return found, err
	}
	if slices.ContainsFunc(objects, needsDiscovery) {
		if err := c.discover(ctx, objects); stderrOf(err) != "" {
			return found, userError("%w: %w", kinds.ErrUnavailable, err)
		} else if err != nil {
			return found, err
		}
	}
	for _, written := range objects {
		o := c.placed(written)
		namespaceFromCredentials := written.meta("namespace") == "" && o.meta("namespace") != ""
		found.objects = append(found.objects, o)
		found.resources = append(found.resources, kinds.Resource{
			ID: resourceID(c.server, o), Address: exec.Mask(o.address(), c.upstream), Exact: s.Context != "" && !namespaceFromCredentials,
			Alias: aliasOf(o),
		})
	}
	return found, nil
}

// aliasOf returns the kinds.Resource alias of the Google resource that Config Connector deploys from an object, or "" for
// any other object.
func aliasOf(o object) string {
	if !strings.HasSuffix(o.typ(), ".cnrm.cloud.google.com") {
		return ""
	}
	return kinds.ConnectorAlias(text(o.Value, "kind"), cmp.Or(text(o.Value, "spec", "resourceID"), o.meta("name")))
}

func clusterID(server string) string {
	return strings.Replace(strings.ToLower(server)+"/", ":443/", "/", 1)
}

func resourceID(server string, o object) string {
	return "kubectl " + clusterID(server) + " " + o.address()
}
