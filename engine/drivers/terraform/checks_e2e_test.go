//go:build e2e || soak

package terraform

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/project"
)

func TestChecks(t *testing.T) {
	t.Parallel()
	const (
		root = "variable \"p\" {\n  default = \"hunter2-hunter2\"\n  sensitive = true\n}\nresource \"terraform_data\" \"x\" { input = var.p }\n"
		warn = "package main\nwarn contains r.address if some r in input.resource_changes"
		seen = `echo "$CHANT_ROOT" ${TOKEN:-none} $(ls) $(grep -c : /proc/net/dev); ! touch new`
	)
	for name, c := range map[string]struct {
		rego  string
		check project.Check
		want  string
	}{
		"a secret":          {rego: "package main\ndeny contains input.variables.p.value if true", want: "[{p denied *** }] 1"},
		"a warning":         {rego: warn, want: "[{p warning terraform_data.x }] 0"},
		"fail on warn":      {rego: warn, check: project.Check{Args: []string{"--fail-on-warn"}}, want: "[{p denied terraform_data.x }] 1"},
		"Rego 0":            {rego: "package main\ndeny[msg] { msg := \"old\" }", want: "[{p denied old }] 1"},
		"a pass":            {rego: "package main\ndeny contains \"no\" if input.absent", want: "[{p passed  }] 0"},
		"a syntax error":    {rego: "package main\ndeny {{", want: "p.rego:2: rego_parse_error"},
		"another package":   {rego: "package other\ndeny contains \"no\" if true", want: "--all-namespaces"},
		"unreadable output": {rego: warn, check: project.Check{Args: []string{"--help"}}, want: "no readable result"},
		"the sandbox":       {check: project.Check{Command: seen}, want: "[{p passed  net none p.rego 1}] 0"},
		"a command denies":  {check: project.Check{Command: "echo too dear; exit 3"}, want: "[{p denied its command exited with 3 too dear}] 1"},
		"an early failure":  {check: project.Check{Command: "false\necho fine"}, want: "[{p denied its command exited with 1 }] 1"},
		"no program":        {check: project.Check{Command: "absent"}, want: "install the program"},
		"a negated absence": {check: project.Check{Command: "! absent"}, want: "install the program"},
		"no script":         {check: project.Check{Command: "sh absent.sh"}, want: "policy p could not check root net"},
		"a timeout":         {check: project.Check{Command: "exec sleep 600", Timeout: time.Millisecond}, want: "within its timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, dir := newSite(t, nil), t.TempDir()
			s.write(s.checkout, map[string]string{"roots/net/main.tf": "terraform {\n  backend \"local\" {}\n}\n" + root})
			s.write(dir, map[string]string{"p.rego": c.rego})
			c.check.Policy, c.check.Timeout = []string{"p.rego"}, cmp.Or(c.check.Timeout, time.Hour)
			s.target.Checks, s.target.Credentials = []engine.Check{{Rule: project.Rule{Name: "p", Check: c.check}, Dir: dir}}, []string{"TOKEN=x"}
			sandbox, err := exec.DetectWall(t.Context(), exec.WallBwrap)
			if err != nil {
				t.Skip(err)
			}
			p, err := s.driver(func(c *Config) { c.Wall, c.Path = sandbox, filepath.Dir(testenv.Program(t, "conftest")) }).Plan(t.Context(), s.target, s.lines.add)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(p.Details.Findings, len(p.Evidence.Objections))
			}
			if !strings.Contains(got, c.want) || strings.Contains(s.lines.text(), "hunter2") {
				t.Errorf("got %s, want %s; log:\n%s", got, c.want, s.lines.text())
			}
		})
	}
}
