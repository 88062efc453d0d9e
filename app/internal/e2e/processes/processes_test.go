//go:build e2e || soak

// Package processes_test counts the git processes that the program starts.
package processes_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestOneRootFromPlanToApplyStartsFewGitProcesses(t *testing.T) {
	t.Parallel()
	const limit = 35
	terraform := testenv.Planner(t)
	f := forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	bin, states, clone := t.TempDir(), t.TempDir(), t.TempDir()
	repo, pull := proposeRoot(f, filepath.Join(states, "net"))
	log := filepath.Join(bin, "log")
	wrapper := fmt.Sprintf("#!/bin/sh\necho \"$*\" >>'%s'\nexec '%s' \"$@\"\n", log, forgetest.Must(exec.LookPath("git")))
	if err := os.WriteFile(filepath.Join(bin, "git"), []byte(wrapper), 0o700); err != nil {
		t.Fatal(err)
	}
	chant := func(line string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), testenv.Chant(t), strings.Fields(line+" --forge github")...)
		cmd.Dir, cmd.Env = clone, append(gittest.Env(clone), "PATH="+bin+":"+os.Getenv("PATH"), "CHANT_TERRAFORM="+terraform, "CHANT_WRITABLE="+states,
			"CHANT_FORGE_TOKEN="+f.Token(f.User("robot")), "GITHUB_REPOSITORY=acme/infra", "GITHUB_API_URL="+f.APIURL(), "GITHUB_SERVER_URL="+f.URL())
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("chant %s: %v\n%s", line, err, out)
		}
		return string(out)
	}

	gittest.Run(t, clone, "clone", "--quiet", "--branch=change", repo.Dir(), ".")
	gittest.Run(t, clone, "remote", "set-url", "origin", repo.GitURL())
	plan := chant("components pr-plan --base origin/main --pr 1 --isolation none")
	chant(regexp.MustCompile(`approve pr-1 .* --approver `).FindString(plan) + "github@" + strings.TrimPrefix(f.URL(), "http://") + ":alice")
	f.Advance(time.Minute)
	forgetest.Must(pull.Merge("merge", f.User("alice")))
	gittest.Run(t, clone, "fetch", "--quiet", repo.Dir(), "main:refs/remotes/origin/main")
	gittest.Run(t, clone, "checkout", "--quiet", "origin/main")
	chant("ci run record --isolation none")
	chant("ci tick")
	chant("ci run apply --isolation none")

	if state := forgetest.Must(os.ReadFile(filepath.Join(states, "net"))); !strings.Contains(string(state), "terraform_data") {
		t.Errorf("the root was not applied:\n%s", state)
	}
	started := string(forgetest.Must(os.ReadFile(log)))
	if n := strings.Count(started, "\n"); n > limit {
		t.Errorf("%d git processes, want at most %d:\n%s", n, limit, started)
	}
}

// proposeRoot creates a repository with one root, and a pull request that adds a resource to it.
func proposeRoot(f *forgetest.Forge, state string) (*forgetest.Repo, *forgetest.Pull) {
	repo := forgetest.Must(f.CreateRepo("acme", "infra"))
	for _, user := range []string{"alice", "bob", "robot"} {
		repo.SetPermission(f.User(user), "write")
	}
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	forgetest.Must(repo.Commit("main", map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]}}`,
		"chant.config.json":    fmt.Sprintf(`{"terraform": {"roots": {"net": {"dir": "net", "backendConfig": {"path": %q}}}}}`, state),
		"net.component.json":   `{"name": "net", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "net"}]}]}`,
		"net/main.tf":          backend,
	}, f.User("alice")))
	forgetest.Must(repo.Commit("change", map[string]string{"net/main.tf": backend + `resource "terraform_data" "net" {}`}, f.User("bob")))
	return repo, forgetest.Must(repo.OpenPullRequest(f.User("bob"), "change", "main", "Change"))
}
