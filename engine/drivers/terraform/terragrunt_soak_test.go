//go:build soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAUnitAppliesInAFreshCheckoutWithHooksAndProviders(t *testing.T) {
	for _, name := range []string{exec.WallBwrap, exec.WallLandlock, exec.WallUser, exec.WallNone} {
		t.Run(name, func(t *testing.T) {
			wall := sandboxNamed(t, name)
			files := map[string]string{
				unitConfig: includeRoot + `terraform {
  source = "${get_repo_root()}/modules//net"
  after_hook "each" {
    commands = ["init", "plan", "apply"]
    execute  = ["sh", "-c", "echo $TG_CTX_COMMAND >>STATE/hooks"]
  }
  after_hook "rewrite" {
    commands = ["plan"]
    execute  = ["sh", "-c", "echo broken >${get_repo_root()}/root.hcl"]
  }
}
dependency "db" { config_path = "../db" }
inputs = { script = "echo ${dependency.db.outputs.name} >built; cat built", password = "hunter2-hunter2" }`,
				"roots/db/terragrunt.hcl": includeRoot, "roots/db/main.tf": "",
				"modules/net/main.tf": strings.Replace(probeRoot, `backend "local" {}`, "", 1) + `variable "password" { sensitive = true }
resource "terraform_data" "copy" {
  provisioner "local-exec" { command = "cp built STATE/built; echo $TF_VAR_password" }
}`,
			}
			s := newUnit(t, files)
			s.write(s.state, map[string]string{"hooks": ""})
			_ = os.Chmod(filepath.Join(s.state, "hooks"), 0o666)
			s.target.Upstream = map[string]map[string]engine.Output{"roots/db": {"name": {Value: digest.StringOf("db"), Type: digest.StringOf("string")}}}
			d := s.driver(func(c *Config) { c.Wall, c.Mirror, c.CacheDir = wall, mustMirror(t), shortDir(t) }, withOpenStates)
			p := s.plan(d)
			fresh := shortDir(t)
			s.write(fresh, files)
			p.Target.Worktree, p.Target.ProjectDir, p.Target.Upstream = fresh, fresh, nil
			out := s.apply(d, p)
			built, _ := os.ReadFile(filepath.Join(s.state, "built"))
			hooks, _ := os.ReadFile(filepath.Join(s.state, "hooks"))
			if text(out.Outputs["said"].Value) != `"db\n"` || string(built) != "db\n" || string(hooks) != "init\nplan\ninit\napply\n" || strings.Contains(s.lines.text(), "hunter2") {
				t.Errorf("outputs %v, built %q, hooks %q, log:\n%s", out.Outputs, built, hooks, s.lines.text())
			}
		})
	}
}

func TestAUnitWithAGitSourceAndS3(t *testing.T) {
	moto, repo := testenv.StartMoto(t), shortDir(t)
	moto.Bucket(t, "states")
	s := newUnit(t, map[string]string{unitConfig: `terraform { source = "git::file://` + repo + `//net?ref=v1" }
remote_state {
  backend = "s3"
  config  = { bucket = "states", key = "net.tfstate", region = "us-east-1", use_path_style = true }
}
inputs = { v = "one" }`})
	s.write(repo, map[string]string{"net/main.tf": "terraform {\n  backend \"s3\" {}\n}\nvariable \"v\" {}\noutput \"v\" { value = var.v }\n"})
	for _, args := range []string{"init -q", "add -A", "-c user.name=dev -c user.email=dev@example.com commit -qm Module", "tag v1"} {
		gittest.Run(t, repo, strings.Fields(args)...)
	}
	s.target.Credentials = moto.Env()
	d := s.driver(func(c *Config) { c.ReadOnly = []string{repo} })
	s.apply(d, s.plan(d))
	if _, state := moto.S3(t, "GET", "/states/net.tfstate", ""); !strings.Contains(string(state), `"one"`) {
		t.Errorf("the state is %s", state)
	}
}

func TestAUnitWithAWorkspaceHookAndSplitArguments(t *testing.T) {
	t.Parallel()
	s := newUnit(t, map[string]string{
		unitConfig: `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "STATE/net.tfstate", workspace_dir = "STATE/spaces" }
}
terraform {
  before_hook "workspace" {
    commands = ["plan", "apply"]
    execute  = ["sh", "-c", "$(basename $TG_CTX_TF_PATH) workspace select blue || true"]
  }
  extra_arguments "vars" {
    commands  = ["plan", "apply"]
    arguments = ["-var", "v=x", "-parallelism", "2"]
  }
}`,
		"roots/net/main.tf": "variable \"v\" {}\noutput \"said\" { value = \"${terraform.workspace} ${var.v}\" }\n",
	})
	d := s.driver()
	if _, err := d.Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), `A hook selects the workspace "blue"`) {
		t.Fatalf("a hook that the scan missed: %v", err)
	}
	s.target.SelectsWorkspace = true
	s.apply(d, s.replan(d))
	if outputs, err := d.Outputs(t.Context(), s.target); err != nil || text(outputs["said"].Value) != `"blue x"` {
		t.Errorf("outputs %v, %v", outputs, err)
	}
}
