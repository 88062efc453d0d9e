//go:build soak

package terraform

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
)

func TestTheProxyIsLeftOutAfterAFailedPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	d := s.proxyingCode(`resource "probe_\u0074hing" "t" {}`) // the escape hides the type from the proxy's word search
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
	expect("first plan", "()(root)(root)") // started for the schema cache, to validate, and to plan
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
