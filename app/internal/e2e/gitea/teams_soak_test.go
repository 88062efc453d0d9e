//go:build soak

package gitea_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

func TestOnlyTeamsThatWriteCodeApprove(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "state"), 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWorld(t, dir, map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "ci": {"green": {"branch": "main", "phases": {"check": ["lint"]}, "require": ["check"]}}}`,
		"chant.config.json":    `{"lexicons": ["terraform"], "terraform": {"roots": {"a": {"dir": "a"}}}}`,
		"a/main.tf":            fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", filepath.Join(dir, "state", "a.tfstate")),
		"a.component.yaml":     "name: a\ndependsOn: []\ndeploy: [{phase: Apply, steps: [{kind: terraform-apply, root: a}]}]\n",
	})
	w.token = w.Token(t, "chant", "write:repository", "write:issue", "read:user", "read:organization")
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.Forgejo, Host: "gitea.test"}, Owner: w.org, Name: "infra"}
	conn := must(forgejo.New(forgejo.Config{Instance: repo.Instance, APIURL: w.URL + "/api/v1/", Token: w.token}))(t)
	repo, _, err := conn.Repository(t.Context(), repo)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(writers map[string]bool, hidden ...string) {
		t.Helper()
		for login, want := range writers {
			if got := must(conn.Permission(t.Context(), repo, login))(t); (got == forges.Write) != want {
				t.Fatalf("%s has the permission %s", login, got)
			}
		}
		if got := must(conn.TeamProblems(t.Context(), repo))(t); !slices.Equal(got.Hidden, hidden) || len(got.Overrated) > 0 {
			t.Fatalf("problems: %+v, want hidden teams %v", got, hidden)
		}
	}

	// While every team writes, chant need not be in the organisation.
	writers := w.team("writers", "carol", object{"repo.code": "write", "repo.pulls": "write", "repo.issues": "read"})
	gitea.Get(t, "guest", "stranger")
	w.as(giteatest.Admin, "PUT", "collaborators/guest", object{"permission": "read"}, nil)
	for _, private := range []bool{false, true} {
		w.Do(t, giteatest.Admin, "PATCH", "repos/"+w.repo, object{"private": private}, nil)
		expect(map[string]bool{"carol": true, "guest": false, "stranger": false})
	}

	w.team("readers", "dave", object{"repo.code": "read", "repo.pulls": "read"})
	w.team("triage", "erin", object{"repo.issues": "write", "repo.pulls": "write"})
	w.team("support", "frank", object{"repo.issues": "write"}) // cannot even comment on a pull request
	expect(map[string]bool{"carol": false, "dave": false, "erin": false, "frank": false}, "writers")
	w.Do(t, giteatest.Admin, "PUT", writers+"chant", nil, nil)
	expect(map[string]bool{"carol": true, "dave": false, "erin": false, "frank": false})

	w.serve()
	p := w.propose("add", "Add a resource", map[string]string{"a/new.tf": `resource "terraform_data" "added" {}`})
	line := w.line(p, p.op())
	for _, user := range []string{"dave", "erin"} {
		command := w.post(user, p, line)
		w.react()
		w.reacted(p, command, "confused")
		if note := w.note(p).Body; strings.Contains(note, "Approved by ") {
			t.Fatalf("after the comment of %s, the note is: %s", user, note)
		}
	}
	w.says("carol", p, line)
	w.noted(p, "Approved by ")
}
