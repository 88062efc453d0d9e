//go:build e2e || soak

package terraform

import (
	"context"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// proxying returns a driver that uses the proxy for schemas of any size.
func (s *site) proxying(mirror string, change ...func(*Config)) *Driver {
	d := s.driver(append(change, func(c *Config) { c.Mirror, c.CacheDir = mirror, shortDir(s.t) })...)
	d.opener.Providers.SmallSchema = 0
	return d
}

// bothWays plans without and then with the proxy, and requires equal results. It returns the
// types that the proxies had.
func (s *site) bothWays(d *Driver, plan func(context.Context) (digest.Digest, error)) installer.UsedTypes {
	s.t.Helper()
	var results []map[string][]string
	var shown *TextPlan
	for _, d.opener.Providers.NoSchemaCache = range []bool{true, false} {
		result := map[string][]string{}
		sum, err := plan(WithTextPlans(s.t.Context(), func(p *TextPlan, json digest.Value) {
			for _, key := range json.Keys() {
				result[key] = []string{json.Get(key).String()}
			}
			// Terraform lists these in random order.
			result["timestamp"], result["relevant_attributes"], shown = nil, nil, p
			for _, a := range tfjson.Items(json.Get("relevant_attributes")) {
				result["relevant_attributes"] = append(result["relevant_attributes"], a.String())
			}
			slices.Sort(result["relevant_attributes"])
		}))
		if err != nil || len(result) == 0 || (len(shown.Types) == 0) != d.opener.Providers.NoSchemaCache {
			s.t.Fatalf("with NoSchemaCache %t: %v\n%s", d.opener.Providers.NoSchemaCache, err, s.lines.text())
		}
		text, err := shown.Render(s.t.Context())
		if err != nil {
			s.t.Fatal(err)
		}
		result["digest"], result["text"] = []string{sum.String()}, []string{text}
		results = append(results, result)
	}
	if diff := cmp.Diff(results[0], results[1]); diff != "" {
		s.t.Errorf("the proxy changed the plan:\n%s", diff)
	}
	return shown.Types
}

func (s *site) rootBothWays(d *Driver) (p engine.Planned, types installer.UsedTypes) {
	s.t.Helper()
	types = s.bothWays(d, func(ctx context.Context) (sum digest.Digest, err error) {
		s.target.RunDir = shortDir(s.t)
		if p, err = d.Plan(ctx, s.target, s.lines.add); err == nil {
			sum = *p.Part.Member.PlanDigest
		}
		return sum, err
	})
	return p, types
}

func TestTheProxyChangesNoPlanOfASmallProvider(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": probeRoot})
	d := s.proxying(mustMirror(t))
	p, _ := s.rootBothWays(d)
	s.apply(d, p)
}
