//go:build e2e || soak

package terraform

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/workdir"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
)

const unitConfig = "roots/net/terragrunt.hcl"

// newUnit is newSite for a unit, whose files may name the writable directory as STATE.
func newUnit(t *testing.T, files map[string]string) *site {
	t.Helper()
	testenv.OnPath(t, "terragrunt")
	s := newSite(t, nil)
	s.target.Root.BackendConfig = nil
	files["root.hcl"] = `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "STATE/${basename(path_relative_to_include())}.tfstate" }
}`
	for name, text := range files {
		files[name] = strings.ReplaceAll(text, "STATE", s.state)
	}
	s.write(s.checkout, files)
	return s
}

const includeRoot = "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\n"

func TestTheSourceOfAUnitIsEvidence(t *testing.T) {
	t.Parallel()
	repo, state := shortDir(t), shortDir(t)
	source := "git::file://" + repo + "//net?ref=main"
	var s *site
	downloads := func() []plans.Download {
		s = newUnit(t, map[string]string{"roots/net/README.md": shortDir(t), unitConfig: `terraform { source = "` + source + `" }
remote_state {
  backend = "local"
  config  = { path = "` + state + `/net.tfstate" }
}
generate "unsigned" {
  path              = "run.txt"
  contents          = uuid()
  if_exists         = "overwrite"
  disable_signature = true
}
generate "signed" {
  path      = "run.tf"
  contents  = "# ${uuid()}"
  if_exists = "overwrite"
}`})
		s.target.RemoteUnit = &engine.RemoteUnit{Source: source, Generated: []string{"run.txt"}}
		return s.plan(s.driver(func(c *Config) { c.ReadOnly, c.Writable = []string{repo}, append(c.Writable, state) })).Evidence.Downloads
	}
	s = newSite(t, nil)
	s.publish(repo, map[string]string{"net/main.tf": backend, "scripts/run.sh": "reviewed"})
	s.checkMovingModule(repo, workdir.UnitSource, downloads)
}

func TestUnitsThatAreRefused(t *testing.T) {
	for want, config := range map[string]string{
		"deleted after the run":   "",
		"terragrunt.hcl line 1":   "inputs = { a = local.missing }",
		"remove the exclude":      includeRoot + "exclude {\nif = true\nno_run = true\nactions = [\"plan\"]\n}",
		"is deleted after the ru": "remote_state {\nbackend = \"local\"\ngenerate = { path = \"b.tf\", if_exists = \"overwrite\" }\nconfig = { path = \"${get_terragrunt_dir()}/state\" }\n}",
	} {
		s := newUnit(t, map[string]string{unitConfig: config, "roots/net/main.tf": `resource "terraform_data" "a" {}`})
		if _, err := s.driver().Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAnErrorThatTerragruntIgnoresFailsTheApply(t *testing.T) {
	s := newUnit(t, map[string]string{
		unitConfig:          includeRoot + "errors {\nignore \"all\" { ignorable_errors = [\".*\"] }\n}",
		"roots/net/main.tf": "resource \"terraform_data\" \"a\" {\nprovisioner \"local-exec\" { command = \"false\" }\n}",
	})
	d := s.driver()
	if out, err := d.Apply(t.Context(), s.plan(d), nil); err != nil || !strings.Contains(out.Error, "did not complete") {
		t.Errorf("got %+v, %v", out, err)
	}
}

func TestAnInterruptedUnitStoresItsState(t *testing.T) {
	s := newUnit(t, map[string]string{unitConfig: includeRoot})
	ready := s.fifo("ready")
	s.write(s.checkout, map[string]string{"roots/net/main.tf": strings.TrimPrefix(waitingRoot(ready, s.fifo("go-on")), backend)})
	d := s.driver()
	p := s.plan(d)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { await(t, ready); cancel() }()
	if out, err := d.Apply(ctx, p, nil); err != nil || out.Unknown || !strings.Contains(out.Error, "interrupted") {
		t.Errorf("got %+v, %v", out, err)
	} else if p := out.Progress; len(p.Resources) == 0 || len(p.State) == 0 || p.Rest != record.OutcomeNotStarted {
		t.Errorf("its progress is %+v", p)
	}
	if state, err := os.ReadFile(s.statePath("net")); err != nil || !strings.Contains(string(state), "tainted") {
		t.Errorf("the state is %q, %v", state, err)
	}
	if out, found, err := d.Recover(t.Context(), p); err != nil || !found || out.Error == "" {
		t.Errorf("recovered %+v, %v, %v", out, found, err)
	}
}
