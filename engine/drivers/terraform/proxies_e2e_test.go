//go:build e2e

package terraform

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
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

func TestTheProxyIsLeftOutAfterAFailedPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	d := s.proxyingCode(`resource "probe_\u0074hing" "t" {}`) // no word names the type
	s.apply(d, s.plan(d))
	if log := s.lines.text(); !strings.Contains(log, "again without the schema cache") || !strings.Contains(log, "1 added") || !strings.Contains(log, "had failed:\nError: Invalid resource type") {
		t.Errorf("log:\n%s", log)
	}
	s.target.RunDir = shortDir(t)
	_, err := s.proxyingCode(`resource "probe_targed" "t" {}`).Plan(t.Context(), s.target, nil)
	if err == nil || !strings.Contains(err.Error(), `Did you mean "probe_target"?`) {
		t.Errorf("the error is %v", err)
	}
}

const targetA = "resource \"probe_target\" \"a\" {\n  name  = \"a\"\n  value = \"v\"\n}\n"

func TestTheProxyReportsACrashAndRepeatsNoApply(t *testing.T) {
	t.Parallel()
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
	if planner == "tofu" { // which may print no trace without the proxy either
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

func TestTheProxyStartsProvidersOnlyWhenNeeded(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": probeRoot})
	s.target.Credentials = []string{"WHO=credentials"}
	program, wrapped, log := filesIn(t, mustMirror(t))[0], shortDir(t), filepath.Join(s.state, "starts")
	name := strings.TrimPrefix(program, mustMirror(t))
	s.write(wrapped, map[string]string{name: "#!/bin/sh\nprintf '(%s)' \"$WHO$(ls)\" >>" + log + "\nexec " + program})
	none, err := exec.DetectWall(t.Context(), exec.WallNone)
	if err = errors.Join(err, os.Chmod(wrapped+name, 0o755)); err != nil {
		t.Fatal(err)
	}
	expect := func(when, want string) {
		t.Helper()
		got, _ := os.ReadFile(log)
		if _ = os.Remove(log); strings.ReplaceAll(string(got), "credentialsmain.tf", "root") != want {
			t.Errorf("%s: started with %s, want %s", when, got, want)
		}
	}
	planner := s.proxying(wrapped, func(c *Config) { c.Wall = none })
	s.plan(planner)
	expect("first plan", "()(root)(root)") // for the cache, to validate and to plan
	if err := os.Truncate(schemaFile(t, planner), 100); err != nil {
		t.Fatal(err)
	}
	s.replan(planner)
	expect("damaged cache", "()(root)(root)")
	p := s.replan(planner)
	expect("warm cache", "(root)(root)")
	s.apply(s.proxying(wrapped, func(c *Config) { c.Wall = none }), p)
	expect("apply with its own cache", "()(root)")
	planner.opener.Providers.SmallSchema = installer.DefaultSmallSchema
	s.replan(planner)
	expect("small schema", "(root)(root)(root)(root)")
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
