//go:build soak

package gitea_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

func TestADenialAWaiverAndTwoTeams(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "conftest")
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "state"), 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t, dir, nil)
	files := map[string]string{
		"chant.config.json": `{"lexicons": ["terraform"], "terraform": {"roots": {"db": {"dir": "db"}, "net": {"dir": "net"}}}}`,
		".gitea/CODEOWNERS": fmt.Sprintf("db/.* @%s/data\nnet/.* @%[1]s/network\n", w.org),
		"policy/open.rego":  "package main\ndeny contains sprintf(\"%s is open\", [r.address]) if {\nsome r in input.resource_changes\nr.change.after.input == \"0.0.0.0/0\"\n}\n",
	}
	for _, root := range []string{"db", "net"} {
		files[root+"/main.tf"] = fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", filepath.Join(dir, "state", root))
		files[root+".component.yaml"] = fmt.Sprintf("name: %s\ndependsOn: []\ndeploy: [{phase: Apply, steps: [{kind: terraform-apply, root: %[1]s}]}]\n", root)
	}
	files["chant.workspace.json"] = `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true,
		"envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}], "owners": [{"name": "teams", "codeowners": ".gitea/CODEOWNERS"}],
		"policies": [{"name": "security", "policy": ["policy"], "owners": ["` + strings.Replace(w.URL, "http://", "forgejo@", 1) + `:alice"]}]}}`
	w.commit("alice", "main", files)
	w.token = w.Token(t, "chant", "write:repository", "write:issue", "read:user", "read:organization")
	for team, member := range map[string]string{"data": "carol", "network": "dave"} {
		w.Do(t, giteatest.Admin, "PUT", w.team(team, member, object{"repo.code": "write", "repo.pulls": "write", "repo.issues": "read"})+"chant", nil, nil)
	}
	w.serve()

	p := w.propose("open", "Open the database", map[string]string{
		"db/new.tf": `resource "terraform_data" "db" {}`, "net/new.tf": `resource "terraform_data" "ingress" { input = "0.0.0.0/0" }`,
	})
	line := w.line(p, p.op())
	w.says("carol", p, line)
	w.noted(p, "So far: `carol`")
	w.noted(p, ": denied by policy `security`")
	w.says("alice", p, regexp.MustCompile(`(?m)^chant waive .*`).FindString(w.note(p).Body))
	w.noted(p, ": waits for approval from `@"+w.org+"/network`\n")
	w.says("dave", p, line)
	w.noted(p, "Approved by `carol`, `dave`")
	w.merge(p, "merge")
	w.status(p.head, "chant/apply", "success", "applied")
	if state := must(os.ReadFile(filepath.Join(dir, "state", "net")))(t); !strings.Contains(string(state), "0.0.0.0/0") {
		t.Errorf("the state is %s", state)
	}
}
