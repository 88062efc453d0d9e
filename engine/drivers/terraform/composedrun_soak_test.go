//go:build soak

package terraform

import (
	"context"
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/drivers/drivertest"
	"github.com/chant-bot/chant/engine/report"
)

// One run has roots that are planned together, a step that is planned with placeholder inputs, and a root that
// cannot be planned until its inputs exist.
func TestARunOfAGroupAPreviewAndAHole(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/edge/main.tf"] = edgeRoot
	r, in := newComposedRun(newSite(t, files))
	c, err := compose.Of(in)
	if err != nil {
		t.Fatal(err)
	}
	want := compose.Composition{
		Waves:     [][]string{{"app", "net"}, {"note"}, {"edge"}},
		Groups:    []compose.Group{{ID: "net", Wave: 1, Capability: "terraform-apply", Members: []string{"net", "app"}}},
		Fallbacks: []report.Fallback{{Component: "edge", Kind: report.FallbackCapability, Reason: "note (drivertest-apply) must run between it and the rest of the group"}},
		Ways:      map[string][]compose.Way{"net": {compose.Grouped}, "app": {compose.Grouped}, "note": {compose.Preview}, "edge": {compose.Hole}},
	}
	if diff := cmp.Diff(want, c); diff != "" {
		t.Fatalf("composed (-want +got):\n%s", diff)
	}

	g := r.grouper()
	planned := r.planGroup(g, r.group(c.Groups[0]))
	notes := drivertest.Notes{}
	vars, missing := r.resolve("note")
	shape, err := notes.Preview(t.Context(), engine.Target{Member: "note", Vars: vars}, []drivertest.UnresolvedInput{
		{Path: missing[0].Path[1:], Reads: missing[0].String(), StandIn: "chant-unknown-5f3a09c1"},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	out := r.applyGroup(g, planned)
	if out.Error != "" {
		t.Fatal(out.Error)
	}
	for _, m := range out.Members {
		r.keep(m.Member, m.Outputs)
	}
	vars, missing = r.resolve("note")
	then, err := notes.Plan(t.Context(), engine.Target{Member: "note", Vars: vars}, nil)
	if err != nil || len(missing) > 0 {
		t.Fatal(err, missing)
	}
	if ok, why := shape.Covers(then.Part); !ok {
		t.Errorf("the preview does not spare its round: %s", why)
	}
	notes["note"] = maps.Clone(vars)
	if got := text(notes["note"]["first"]); got != `"a in 10.0.0.0/8"` {
		t.Errorf("the note says %s", got)
	}

	vars, missing = r.resolve("edge")
	edge := r.member("edge", "").Target
	edge.Vars = vars
	d := r.driver()
	p, err := d.Plan(context.Background(), edge, r.lines.add)
	if err != nil || len(missing) > 0 {
		t.Fatal(err, missing)
	}
	if got := text(r.apply(d, p).Outputs["edge"].Value); got != `"edge of 10.0.0.0/8"` {
		t.Errorf("edge has %s", got)
	}
}
