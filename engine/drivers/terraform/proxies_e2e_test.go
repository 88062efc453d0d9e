//go:build e2e || soak

package terraform

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func (s *site) proxyingCode(body string) *Driver {
	s.write(s.checkout, map[string]string{"roots/net/main.tf": targets(s.state, body)})
	dir, err := mirror.Dir(context.Background())
	if err != nil {
		s.t.Fatal(err)
	}
	return s.proxying(dir)
}

func schemaFile(t *testing.T, d *Driver) string {
	t.Helper()
	for _, p := range d.opener.Providers.Cache.Allowed(nil) {
		return d.opener.Providers.Cache.SchemaFile(p)
	}
	t.Fatal("the cache has no provider")
	return ""
}

const targetA = "resource \"probe_target\" \"a\" {\n  name  = \"a\"\n  value = \"v\"\n}\n"

func TestTheProxyReportsACrashAndRepeatsNoApply(t *testing.T) {
	t.Parallel()
	if testenv.Soak {
		testenv.AlsoWithOpenTofu(t)
	}
	crash := func(direct bool) (planner, message string) {
		s := newSite(t, nil)
		d := s.proxyingCode(targetA)
		d.opener.Providers.NoSchemaCache = direct
		s.write(s.state, map[string]string{"a.fails": "panic"})
		out, err := d.Apply(t.Context(), s.plan(d), s.lines.add)
		if changes, _ := os.ReadFile(filepath.Join(s.state, "a.changes")); err != nil || string(changes) != "." {
			t.Fatalf("changes %q, %+v, %v", changes, out, err)
		}
		return d.opener.Planner, out.Error
	}
	planner, got := crash(false)
	if planner == "tofu" { // OpenTofu may print no trace, even without the proxy
		if _, want := crash(true); !strings.Contains(got, "ApplyResourceChange") || strings.Contains(got, "panic: ") != strings.Contains(want, "panic: ") {
			t.Errorf("with the proxy: %s\nwithout: %s", got, want)
		}
	} else if !strings.Contains(got, "panic: the provider crashed") || !strings.Contains(got, "terraform-provider-probe_v1.0.0 plugin crashed") {
		t.Errorf("the error is %s", got)
	}
}

func TestTheProxyLetsAnInterruptedChangeFinish(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	d := s.proxyingCode(targetA + `resource "probe_thing" "after" { value = probe_target.a.id }`)
	here, on := s.fifo("a.here"), s.fifo("a.on")
	ctx, cancel := context.WithCancel(t.Context())
	go func() { await(t, here); cancel() }()
	out, err := d.Apply(ctx, s.plan(d), func(line string) {
		if strings.Contains(line, "Stopping operation") {
			_ = os.WriteFile(on, []byte("\n"), 0)
		}
	})
	if state := s.stateOf("net").String(); err != nil || out.Unknown || !strings.Contains(state, `"a-1"`) {
		t.Errorf("%+v, %v, state %s", out, err, state)
	}
}

func TestTheProxyUsesNoSchemaThatPlannedCodeWrote(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	d := s.proxyingCode(targetA)
	s.plan(d)
	s.proxyingCode(targetA + `data "probe_command" "c" {
  script = "! truncate -s 0 ` + schemaFile(t, d) + ` && truncate -s 0 .terraform/providers/*/*/*/*/*/chant-schema"
}`)
	if s.apply(d, s.replan(d)); strings.Contains(s.lines.text(), "schema cache") {
		t.Errorf("log:\n%s", s.lines.text())
	}
}
