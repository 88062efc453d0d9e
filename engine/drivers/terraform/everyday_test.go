//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func wantMasked(t *testing.T, text string) {
	t.Helper()
	if strings.Contains(text, "hush") || !strings.Contains(text, "***") {
		t.Errorf("not masked:\n%s", text)
	}
}

const failingCheck = `
check "size" {
  assert {
    condition     = terraform.workspace == ""
    error_message = "The cluster is too small."
  }
}
`

func TestPlanReportsWarnings(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot + failingCheck, "roots/net/terraform.tfvars": "cdir = 1"})
	got := s.plan(s.driver()).Warnings
	wantAll(t, strings.Join(got, "\n"), "The cluster is too small. (roots/net/main.tf:", `"cdir"`)
	if len(got) != 2 {
		t.Errorf("warnings: %q", got)
	}
}

// The secrets: a variable long enough to be wrapped, a planned attribute, and one that only
// the apply knows.
const leakingRoot = `
variable "phrase" {
  default   = "hush one hush two hush three hush four hush five hush six hush seven hush eight hush nine"
  sensitive = true
}
resource "terraform_data" "planned" { input = { key = sensitive("hush-planned") } }
resource "terraform_data" "made" { input = sensitive("hush-${terraform_data.planned.id}") }
resource "terraform_data" "leak" {
  provisioner "local-exec" {
    working_dir = path.module
    command     = "false ${var.phrase} ${terraform_data.planned.input.key} ${terraform_data.made.input}"
  }
}
`

func TestSensitiveValuesAreMaskedInAFailedApply(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + leakingRoot})
	d := s.driver()
	p := s.plan(d)
	out, err := d.Apply(t.Context(), p, s.lines.add)
	if err != nil {
		t.Fatal(err)
	}
	wantMasked(t, out.Error)
	wantMasked(t, s.lines.text())
	if out, _, err = s.driver().Recover(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	wantMasked(t, out.Error)
}

func TestSensitiveVariablesAreMaskedInAFailedPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/a.auto.tfvars": `a = { k = "hush-file" }`, "roots/net/main.tf": backend + `
variable "a" { sensitive = true }
variable "b" { sensitive = true }
output "o" { value = tonumber(nonsensitive("${var.a.k} ${var.b}")) }
`})
	s.target.Vars = map[string]digest.Value{"b": digest.StringOf("hush-step")}
	_, err := s.driver().Plan(t.Context(), s.target, s.lines.add)
	if err == nil {
		t.Fatal("it planned")
	}
	wantAll(t, err.Error(), "Error: Invalid function argument", "on roots/net/main.tf line 7")
	wantMasked(t, err.Error()+s.lines.text())
}

func TestEphemeralVariablesArePassedAgain(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	s := newSite(t, map[string]string{"roots/net/x.tfvars": "file = \"f\"\nset = [\"b\", \"a\"]", "roots/net/main.tf": backend + `
variable "env" { ephemeral = true }
variable "file" { ephemeral = true }
variable "step" { ephemeral = true }
variable "set" { type = set(string) }
resource "terraform_data" "d" {
  provisioner "local-exec" { command = "test ${var.env}-${var.file}-${var.step} = apply-f-s" }
}
`})
	s.target.Root.VarFiles, s.target.DifferingVars = []string{"x.tfvars"}, []string{"env"}
	s.target.Vars, s.target.Credentials = map[string]digest.Value{"step": digest.StringOf("s")}, []string{"TF_VAR_env=read"}
	d := s.driver()
	p := s.plan(d)
	if len(p.Warnings)+len(p.Evidence.Objections) > 0 {
		t.Errorf("warnings: %q, denials: %+v", p.Warnings, p.Evidence.Objections)
	}
	p.Target.Vars, p.Target.Credentials = nil, []string{"TF_VAR_env=apply"}
	s.apply(d, p)
}

func TestStoredVariableBehavesAsItsDenialSays(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	s.target.Credentials, s.target.DifferingVars = []string{"TF_VAR_cidr=one"}, []string{"cidr", "undeclared"}
	d := s.driver()
	p := s.plan(d)
	denials := p.Evidence.Objections
	if len(denials) != 1 || !strings.HasPrefix(denials[0].Message, "TF_VAR_cidr differs") {
		t.Fatalf("denials: %+v", denials)
	}
	p.Target.Credentials = []string{"TF_VAR_cidr=two"}
	out, err := d.Apply(t.Context(), p, nil)
	refuses := strings.Contains(denials[0].Message, "would refuse")
	if err != nil || refuses != (out.Error != "") || !refuses && text(out.Outputs["cidr"].Value) != `"one"` {
		t.Errorf("denied with %q, got %+v, %v", denials[0].Message, out, err)
	}
}

func TestOutputWithACredentialIsExactAndSensitive(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	s.target.Credentials = []string{"TF_VAR_cidr=a-long-secret-value"}
	d := s.driver()
	if got := s.apply(d, s.plan(d)).Outputs["cidr"]; text(got.Value) != `"a-long-secret-value"` || !got.Sensitive {
		t.Errorf("got %v", got)
	}
}

func TestDirectoriesThatAreNotRootsAreRefused(t *testing.T) {
	t.Parallel()
	for want, files := range map[string]map[string]string{
		"chant does not support": {"roots/net/terragrunt.stack.hcl": "", "roots/net/main.tf": netRoot},
		"no configuration files": {"roots/net/README.md": ""},
	} {
		s := newSite(t, files)
		if _, err := s.driver().Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCredentialsNameFilesButNotTheServers(t *testing.T) {
	t.Parallel()
	s, dir, own := newSite(t, map[string]string{"roots/net/main.tf": netRoot}), t.TempDir(), newServer(t)
	s.write(dir, map[string]string{"a": "", "b c": ""})
	a, b := dir+"/a", dir+"/b c"
	for pair, want := range map[[2]string][]string{
		{"KUBECONFIG", a + ":" + b}: {a, b},
		{"GIT_SSH_COMMAND", "ssh -i '" + b + "' -o UserKnownHostsFile=" + a}: {a, b},
		{"SSL_CERT_DIR", dir}:  {dir},
		{"TF_VAR_prefix", dir}: {},
	} {
		if diff := cmp.Diff(want, sandbox.NamedPaths(pair[0], pair[1])); diff != "" {
			t.Errorf("%s: %s", pair[0], diff)
		}
	}
	if err := os.Symlink(own+"/token", dir+"/link"); err != nil {
		t.Fatal(err)
	}
	d := s.driver(func(c *Config) { c.Private = []string{own} })
	for _, pair := range []string{"KEY=" + dir + "/link", "SSL_CERT_DIR=" + filepath.Dir(own)} {
		s.target.Credentials = []string{pair}
		if _, err := d.Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), "chant's own files") {
			t.Errorf("%s gave %v", pair, err)
		}
	}
}

func TestGroupsWarnMaskAndSeeTheirPlansFiles(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/net/terraform.tfvars"] = "cdir = 1"
	files["roots/app/more.tf"] = failingCheck + strings.Replace(leakingRoot, "false ", "cat built $TMPDIR/built; false ", 1)
	s := newSite(t, files)
	g := s.grouper(s.wrapped(`test $1 = plan && echo beside-root >../../roots/app/built && echo temporary >"$TMPDIR/built"`))
	p := s.planGroup(g, s.netAndApp())
	for i, want := range []string{`"cdir"`, "too small. (roots/app/more.tf:"} {
		if got := p.Members[i].Warnings; len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("warnings of %s: %q", p.Members[i].Member, got)
		}
	}
	if err := os.Remove(filepath.Join(s.checkout, "roots/app/built")); err != nil {
		t.Fatal(err)
	}
	out := s.applyGroup(g, p)
	wantAll(t, out.Error, "beside-root", "temporary")
	wantMasked(t, out.Error+s.lines.text())
}

func TestRootsRunTheirOwnVersion(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	binary, _ := toolVersion(t)
	dir, log, planner := shortDir(t), filepath.Join(s.state, "log"), filepath.Base(binary)
	script := "#!/bin/sh\ntest $1 = version && exec echo '{\"terraform_version\":\"1.9.99\"}'\necho $1 >>" + log + "\nexec " + binary + " \"$@\"\n"
	if err := os.WriteFile(filepath.Join(dir, planner+"1.9.99"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	g := s.grouper(func(c *Config) { c.BinaryDirs, c.ReadOnly = []string{dir}, []string{binary} }, withOpenStates)
	group := s.netAndApp()
	group.Members[1].Target.Root.Version, s.target.Root.Version = "1.9.99", "1.9.99"
	if p, err := g.PlanGroup(t.Context(), group, nil); err != nil || len(p.Fallbacks) != 1 || !strings.Contains(p.Fallbacks[0].Reason, "1.9.99") {
		t.Errorf("two versions in a group gave %v, %v", p.Fallbacks, err)
	}
	p := s.plan(driverOf(g))
	p.Target.Root.Version = "" // the saved plan decides the version
	s.apply(driverOf(g), p)
	if runs, _ := os.ReadFile(log); p.Engine != planner+" 1.9.99" || tfoutput.OneLine(string(runs)) != "init plan show apply output" {
		t.Errorf("engine %q ran %q", p.Engine, runs)
	}
}
