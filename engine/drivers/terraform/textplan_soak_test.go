//go:build soak

package terraform

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestTextPlanOfAProviderThatOnlyTheStateNeeds(t *testing.T) {
	t.Parallel()
	for name, cache := range map[string]string{"empty cache": shortDir(t), "no cache": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, map[string]string{"roots/net/main.tf": probeRoot})
			d := s.driver(func(c *Config) { c.Mirror, c.CacheDir = mustMirror(t), "" })
			s.apply(d, s.plan(d))

			s.write(s.checkout, map[string]string{"roots/net/main.tf": backend})
			s.target.RunDir = shortDir(t)
			d = s.driver(func(c *Config) { c.Mirror, c.CacheDir = mustMirror(t), cache })
			var plan *TextPlan
			ctx := WithTextPlans(t.Context(), func(p *TextPlan, _ digest.Value) { plan = p })
			if _, err := d.Plan(ctx, s.target, nil); err != nil {
				t.Fatal(err)
			}
			if got, err := plan.Render(t.Context()); err != nil || !strings.Contains(got, "# probe_thing.t will be destroyed") {
				t.Errorf("%v:\n%s", err, got)
			}
		})
	}
}
