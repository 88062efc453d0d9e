//go:build soak

package app_test

import (
	"strings"
	"testing"
)

// Before the declaration is merged, the server's default environment has the name of one that it declares.
func TestThePullRequestThatDeclaresTwoEnvironmentsKeepsBothNotes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(t)(w.Repo.Remove("main", w.Alice, "chant.workspace.json"))
	defer w.serve()()
	must(t)(w.Repo.Commit("declare", map[string]string{
		"chant.workspace.json": `{"name": "two-roots", "schema": 1, "x-bot": {"envs": [
			{"name": "dev", "branch": "main", "gate": "dev", "components": ["dev"]},
			{"name": "prod", "branch": "main", "components": ["net", "app"]}]}}`,
		"dev.component.json": `{"name": "dev", "dependsOn": [], "deploy": [{"phase": "Review", "steps": [{"kind": "gate", "gate": "review"}]}]}`,
		"roots/app/extra.tf": `resource "terraform_data" "extra" {}`,
	}, w.Bob))
	pr, err := w.Repo.OpenPullRequest(w.Bob, "declare", "main", "Add chant")
	if err != nil {
		t.Fatal(err)
	}
	w.awaitStatus(pr.Head(), "chant/plan@prod", "success", "1 resource to change")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "no apply before the merge")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "see the status of each environment")
	if notes := w.notes(); !strings.Contains(notes, "terraform_data.extra") || !strings.Contains(notes, "chant approve pr-1 pr-apply") {
		t.Errorf("prod's plan is not in its note:\n%s", notes)
	}
	must(t)(pr.Merge("merge", w.Alice))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "see the status of each environment")
}
