//go:build soak

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestUnitsOfAStackSeeAClone(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	unit := func(name, off string) string {
		return `unit "` + name + "\" {\nsource = \"../catalog\"\npath = \"" + name + "\"\nvalues = { off = " + off + " }\n}\n"
	}
	w := newWorkspace(t, map[string]string{
		"chant.config.json":         plainRootsConfig(`"on": {"dir": "live/.terragrunt-stack/on"}, "off": {"dir": "live/.terragrunt-stack/off"}`),
		"live/terragrunt.stack.hcl": unit("on", "false") + unit("off", "true") + unit("new", "false"),
		"catalog/main.tf":           "variable v {}\nresource terraform_data a { input = var.v }",
		"catalog/terragrunt.hcl": `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "TARGETS/${basename(get_repo_root())}/${basename(get_terragrunt_dir())}" }
}
exclude {
  if      = values.off
  no_run  = true
  actions = ["all"]
}
inputs = { v = run_cmd("--terragrunt-quiet", "sh", "-c", "echo $(git remote get-url origin; git rev-parse HEAD --abbrev-ref HEAD)") }`,
	})
	w.runApproving(Done, "apply", "--writable "+w.targets)
	w.said("An exclude block skips this unit")
	w.said("generates live/.terragrunt-stack/new, which no component deploys")
	remote := strings.TrimSpace(gittest.Run(t, w.dir, "remote", "get-url", "origin"))
	name := strings.TrimSuffix(filepath.Base(remote), ".git")
	w.stateContains(name+"/on", remote+" "+strings.TrimSpace(gittest.Run(t, w.dir, "rev-parse", "HEAD"))+" main", true)
	w.stateContains(name+"/off", "terraform_data", false)
}
