//go:build soak

package gitea_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/demo"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// busyTeam has a dev and a prod that apply by root, under the review rule. No root has a resource yet.
type busyTeam struct {
	*world

	states *demo.World
	outage string // while this file exists, applies fail in dev
}

func newBusyTeam(t *testing.T) busyTeam {
	t.Helper()
	dir := t.TempDir()
	w := busyTeam{states: &demo.World{State: filepath.Join(dir, "state")}, outage: filepath.Join(dir, "outage")}
	const rules = `"branch": "main", "applyOnMerge": true, "applyBy": "root", "requireReview": true`
	files := map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1,
"ci": {"green": {"branch": "main", "phases": {"check": ["lint"]}, "require": ["check"]}},
"x-bot": {"envs": [{"name": "dev", "gate": "dev-apply", "components": ["dev-*"], ` + rules + `},
{"name": "prod", "after": "dev", "components": ["prod-*"], ` + rules + `}]}}`}
	var roots []string
	for _, name := range []string{"dev-app", "prod-app", "prod-db", "prod-web"} {
		roots = append(roots, fmt.Sprintf(`%[1]q: {"dir": %[1]q}`, name))
		files[name+"/main.tf"] = fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", w.states.StateFile(name))
		files[name+".component.yaml"] = fmt.Sprintf("name: %[1]s\ndependsOn: []\ndeploy: [{phase: Apply, steps: [{kind: terraform-apply, root: %[1]s}]}]\n", name)
	}
	files["chant.config.json"] = `{"lexicons": ["terraform"], "terraform": {"roots": {` + strings.Join(roots, ", ") + `}}}`
	planner := filepath.Join(dir, filepath.Base(testenv.Planner(t)))
	script := fmt.Sprintf("#!/bin/sh\nif [ \"$1 ${PWD##*/}\" = 'apply dev-app' ] && [ -e %q ]; then echo 'Error: outage' >&2; exit 1; fi\nexec %q \"$@\"\n", w.outage, testenv.Planner(t))
	for _, err := range []error{os.Mkdir(w.states.State, 0o700), os.WriteFile(planner, []byte(script), 0o700), os.WriteFile(w.outage, nil, 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	w.world = newWorld(t, dir, files)
	gitea.Get(t, "carol") // alice wrote the roots, so she cannot approve their first apply
	w.as(giteatest.Admin, "PUT", "collaborators/carol", object{"permission": "write"}, nil)
	w.settings = object{"terraform": planner, "isolation": "none"}
	w.serve()
	return w
}

// adds opens a pull request that adds a resource to some roots.
func (w busyTeam) adds(author, resource string, roots ...string) pull {
	w.t.Helper()
	files := map[string]string{}
	for _, root := range roots {
		files[root+"/"+resource+".tf"] = fmt.Sprintf("resource \"terraform_data\" %q {\n  input = \"added\"\n}\n", resource)
	}
	return w.proposeAs(author, resource, "Add "+resource, files)
}

func (w busyTeam) approves(user, env string, p pull) {
	w.t.Helper()
	w.env = env
	w.reviews(user, p, w.line(p, p.op()))
	w.noted(p, "Approved by ")
}

func (w busyTeam) expect(root, resource string, want bool) {
	w.t.Helper()
	if value, _ := w.states.Applied(root, resource); (value == "added") != want {
		w.t.Fatalf("%s in %s: applied is %t, want %t", resource, root, !want, want)
	}
}

// stopsAt checks that the apply of a commit to prod has ended with exactly these roots stopped.
func (w busyTeam) stopsAt(commit string, want map[string]record.Cause) {
	w.t.Helper()
	holds := must(record.ParseHolds([]byte(w.read("chant/lifecycle", record.HoldsPath("", "prod")))))(w.t)
	if holds.Commit != commit || !maps.EqualFunc(holds.Stopped, want, func(s record.Stop, c record.Cause) bool { return s.Cause == c }) {
		w.t.Fatalf("the apply of %s stopped at %v, want %s at %v", holds.Commit, holds.Stopped, commit, want)
	}
}

func TestABusyTeamKeepsMoving(t *testing.T) {
	t.Parallel()
	w := newBusyTeam(t)
	risky, hotfix := w.adds("bob", "risky", "prod-db"), w.adds("bob", "hotfix", "prod-web")
	release := w.adds("bob", "release", "dev-app", "prod-app")
	waiting := map[string]record.Cause{"prod-db": record.NotApproved}

	t.Log("an approved hotfix passes a waiting root")
	w.approves("carol", "prod", hotfix)
	w.merge(risky, "squash")
	sha := w.merge(hotfix, "squash")
	w.green(sha)
	w.stopsAt(sha, waiting)
	w.expect("prod-web", "hotfix", true)

	t.Log("two approved changes to one root need no third approval")
	cache, queue := w.adds("carol", "cache", "prod-web"), w.adds("bob", "queue", "prod-web")
	w.approves("bob", "prod", cache)
	w.approves("carol", "prod", queue)
	w.merge(cache, "squash")
	sha = w.merge(queue, "squash")
	w.green(sha)
	w.stopsAt(sha, waiting)
	w.expect("prod-web", "cache", true)
	w.expect("prod-web", "queue", true)

	t.Log("prod waits while the same change fails in dev, and the author is told")
	w.approves("carol", "dev", release)
	w.approves("carol", "prod", release)
	sha = w.merge(release, "squash")
	w.green(sha)
	if all := w.comments(release); !slices.ContainsFunc(all, func(c comment) bool {
		mentions := slices.ContainsFunc(strings.Fields(c.Body), func(word string) bool { return strings.TrimRight(word, ",:.") == "@bob" })
		return c.User.Login == "chant" && !strings.HasPrefix(c.Body, "<!-- chant-pr:") && mentions && strings.Contains(c.Body, "failed")
	}) {
		t.Fatalf("no new comment tells bob of the failure: %v", all)
	}
	w.stopsAt(sha, map[string]record.Cause{"prod-db": record.NotApproved, "prod-app": record.After})
	w.expect("dev-app", "release", false)
	w.expect("prod-app", "release", false)

	t.Log("prod applies once dev has")
	if err := os.Remove(w.outage); err != nil {
		t.Fatal(err)
	}
	w.says("carol", release, "chant apply")
	w.stopsAt(sha, waiting)
	w.expect("dev-app", "release", true)
	w.expect("prod-app", "release", true)
	w.expect("prod-db", "risky", false)
}
