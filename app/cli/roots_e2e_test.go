//go:build e2e || soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestRootsCheckReadsTheBackends(t *testing.T) {
	t.Parallel()
	const state = `{"version": 4, "terraform_version": "1.4.0", "serial": 1, "lineage": "l", "resources": [{"mode": "managed", "type": "terraform_data", "name": "a",
		"provider": "provider[\"terraform.io/builtin/terraform\"]", "instances": [{"attributes": {"id": "1"}}]}]}`
	w := newWorkspace(t, map[string]string{
		"app/main.tf":    "terraform {\nbackend \"local\" { workspace_dir = \"TARGETS\" }\n}\nresource terraform_data a {}\n",
		"app/eu.tfvars":  "",
		"app/usa.tfvars": "",
		"hcp/main.tf":    "terraform {\ncloud {\nhostname = \"127.0.0.1:1\"\norganization = \"o\"\nworkspaces { name = \"w\" }\n}\n}\n",
	})
	for _, workspace := range []string{"eu", "us"} {
		w.write(filepath.Join(w.targets, workspace, "terraform.tfstate"), state)
	}
	w.write(filepath.Join(w.dir, "chant.config.json"), `{"terraform": {"rules": [{"match": "app/{w}.tfvars", "workspace": "{w}", "guess": ["workspace"]}, {"match": "hcp"}]}}`)
	w.expect(Failed, call(w, Roots, "--check --isolation none --terraform "+testenv.Planner(t)+" --writable "+w.targets))
	w.said("reading state 3 of 3 in prod")
	w.said("run terraform state list")
	w.said("resources: 1; undeclared workspaces: us;")
	w.said("root usa is older than its declaration, and its state is empty")
	if written, _ := filepath.Glob(filepath.Join(w.targets, "*", "*")); len(written) != 2 {
		t.Errorf("the backend now has %q", written)
	}
}

func TestAUnitWithAPinnedSourceAndAConditionalDependency(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	files := twoUnits()
	files["live/app/terragrunt.hcl"] = readerOf("id", `enabled = get_env("STAGE", "laptop") != "laptop"`)
	w := newWorkspace(t, files)
	pinned := strings.TrimSpace(gittest.Run(t, w.dir, "rev-parse", "HEAD"))
	w.push(map[string]string{
		"module/main.tf":          strings.Replace(files["module/main.tf"], "id-", "later-", 1),
		"live/net/terragrunt.hcl": strings.Replace(files["live/net/terragrunt.hcl"], "../../module", "git::../..//module?ref="+pinned, 1),
	})
	flags := "--writable " + w.targets + " --pass-env STAGE"
	w.expect(Failed, w.run("run", flags))
	w.said("would use mock_outputs")
	if _, err := os.Stat(filepath.Join(w.targets, "app.tfstate")); err == nil {
		t.Fatal("the unit applied with its dependency disabled")
	}
	w.environ = append(w.environ, "STAGE=prod")
	w.expect(Done, w.run("run", flags))
	w.unitHolds("app", "later-id-one")
}
