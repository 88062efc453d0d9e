//go:build soak

package gitea_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// estate is one of several repositories with a root in prod.
type estate struct {
	*world

	name string
}

func (e estate) use() *world {
	e.repo = e.org + "/" + e.name
	e.env = "prod"
	return e.world
}

func (e estate) change(value string) map[string]string {
	return map[string]string{"app/value.tf": fmt.Sprintf("resource \"terraform_data\" \"x\" { input = %q }\n", value)}
}

func (e estate) hasApplied(value string) bool {
	state, _ := os.ReadFile(filepath.Join(e.dir, "state", e.name)) // there is none before the first apply
	return strings.Contains(string(state), `"`+value+`"`)
}

func declaration(env string) map[string]string {
	return map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"branch": "main", "applyOnMerge": true, "approveOnReview": true, ` + env + `}]}}`}
}

// needsASecond merges a change with one approval, and checks that it applies only with another.
func (e estate) needsASecond(value string) {
	e.t.Helper()
	w := e.use()
	p := w.propose(value, "Change", e.change(value))
	w.noted(p, "The server's rule `production` requires 2 approvals.")
	w.reviews("alice", p, "")
	commit := w.merge(p, "merge")
	w.status(p.head, "chant/apply", "pending", "")
	if e.hasApplied(value) {
		e.t.Fatalf("%s has applied %s with one approval", e.name, value)
	}
	w.says("ci", p, w.line(p, "green-"+commit[:12]))
	w.status(p.head, "chant/apply", "success", "applied")
	if !e.hasApplied(value) {
		e.t.Fatalf("%s has not applied %s", e.name, value)
	}
}

func TestNoRepositoryEscapesACentralQuorum(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "state"), 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t, dir, nil)
	plain, lax, renaming := estate{w, "infra"}, estate{w, "lax"}, estate{w, "renaming"}
	for _, e := range []estate{plain, lax, renaming} {
		if e.use(); e != plain {
			w.Do(t, giteatest.Admin, "POST", "orgs/"+w.org+"/repos", object{"name": e.name, "auto_init": true, "default_branch": "main", "private": true}, nil)
			for user, permission := range map[string]string{"alice": "write", "bob": "write", "ci": "write", "chant": "admin"} {
				w.as(giteatest.Admin, "PUT", "collaborators/"+user, object{"permission": permission}, nil)
			}
		}
		files := declaration(`"name": "prod"`)
		if e == lax {
			files = declaration(`"name": "prod", "minApprovals": 0`)
		}
		files["chant.config.json"] = `{"lexicons": ["terraform"], "terraform": {"roots": {"app": {"dir": "app"}}}}`
		files["app.component.yaml"] = "name: app\ndependsOn: []\ndeploy: [{phase: Apply, steps: [{kind: terraform-apply, root: app}]}]\n"
		files["app/main.tf"] = fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", filepath.Join(dir, "state", e.name))
		w.commit("alice", "main", files)
	}
	w.token = w.Token(t, "chant", "write:repository", "write:issue", "read:user", "read:organization")
	w.settings = object{
		"repositories": []string{w.org + "/*"},
		"rules":        []object{{"name": "production", "contact": "platform", "repositories": []string{w.org + "/*"}, "envs": []string{"prod"}, "minApprovals": 2}},
	}
	w.serve()
	lax.needsASecond("first")
	renaming.needsASecond("first")

	// Two people approve a change to the declaration that sets minApprovals to 0 and names another gate.
	weaker := plain.use().propose("weaker", "Weaken", declaration(`"name": "prod", "minApprovals": 0, "gate": "other"`))
	w.reviews("alice", weaker, "")
	w.reviews("ci", weaker, "")
	w.merge(weaker, "merge")
	plain.needsASecond("first")

	// The declaration is deleted, and returns with another name for production.
	var file struct{ SHA string }
	renaming.use().as("alice", "GET", "contents/chant.workspace.json", nil, &file)
	w.as("alice", "DELETE", "contents/chant.workspace.json", object{"branch": "main", "sha": file.SHA}, nil)
	w.react()
	w.commit("alice", "main", declaration(`"name": "live"`))
	w.react()
	w.env = "live"
	p := w.propose("second", "Change", renaming.change("second"))
	w.reviews("alice", p, "")
	w.merge(p, "merge")
	w.noted(p, "ask platform to add live to that rule")
	if renaming.hasApplied("second") {
		t.Error("live has applied the state of prod with one approval")
	}
}
