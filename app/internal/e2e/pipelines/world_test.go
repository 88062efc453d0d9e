//go:build e2e || soak

package pipelines

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	resumeKey   = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
	reportToken = "token-for-reports"
	// A job that passed the branch name or title to a shell would fail.
	branch = `change'"$(`
	title  = `Add a network '"$(`
)

// world is a private repository with generated pipelines and an open pull request.
type world struct {
	*testing.T

	forge      *forgetest.Forge
	repo       *forgetest.Repo
	pull       *forgetest.Pull
	alice, bob *forgetest.User
	base       string // main before the merge
	laptop     string // bob's checkout
	home       string
	state      string         // Terraform's states
	calls      *testenv.Inbox // each of its commands, followed by the environment
	artifacts  string         // of the last run
	secrets    []string
}

// jobs maps each job that ran to whether it succeeded.
type jobs map[string]bool

func newWorld(t *testing.T, start func(forgetest.Options) (*forgetest.Forge, error), flags string) *world {
	t.Helper()
	if os.Getenv(binVar) == "" {
		testenv.Missing(t, "bwrap cannot create a network namespace: install bubblewrap and allow unprivileged user namespaces")
	}
	f := forgetest.Must(start(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	w := &world{
		T: t, forge: f, repo: forgetest.Must(f.CreateRepo("acme", "infra")), alice: f.User("alice"), bob: f.User("bob"),
		laptop: t.TempDir(), home: t.TempDir(), state: t.TempDir(), secrets: []string{resumeKey, reportToken},
	}
	w.repo.SetPermission(w.alice, "write")
	w.repo.SetPermission(w.bob, "write")
	w.wrapTerraform()
	first, change := map[string]string{}, map[string]string{}
	for _, file := range forgetest.Must(txtar.ParseFile("testdata/estate.txtar")).Files {
		text := strings.ReplaceAll(string(file.Data), "$STATE", w.state)
		if name, ok := strings.CutPrefix(file.Name, "change/"); ok {
			change[name] = text
		} else {
			first[name] = text
		}
	}
	forgetest.Must(w.repo.Commit("main", first, w.bob))
	gittest.Run(t, w.laptop, "clone", "-q", w.remote("bob", f.Token(w.bob)), ".")
	w.chant("build --components --pr-loop --apply-on-merge --env prod " + flags)
	gittest.Run(t, w.laptop, "add", "-A")
	gittest.Run(t, w.laptop, "commit", "-qm", "Generate the pipelines")
	gittest.Run(t, w.laptop, "push", "-q")
	w.base = w.tip()
	forgetest.Must(w.repo.Commit(branch, change, w.alice))
	w.pull = forgetest.Must(w.repo.OpenPullRequest(w.alice, branch, "main", title))
	return w
}

// wrapTerraform records the environment of each command. The program is copied to where the sandbox sees it.
func (w *world) wrapTerraform() {
	w.Helper()
	program := filepath.Join(w.home, "bin/planner")
	w.check(os.Mkdir(filepath.Dir(program), 0o700))
	w.check(exec.CommandContext(w.Context(), "cp", testenv.Planner(w), program).Run())
	w.calls = testenv.NewInbox(w)
	w.write(filepath.Join(w.home, "bin/recorded"), fmt.Sprintf("#!/bin/bash\n{ echo \"$1\"; env; } >%s\nexec %q \"$@\"\n", w.calls.Path(), program))
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) write(path, text string) {
	w.Helper()
	w.check(os.WriteFile(path, []byte(text), 0o700))
}

func (w *world) read(path ...string) []byte {
	w.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	w.check(err)
	return text
}

func (w *world) tip() string { return forgetest.Must(w.repo.Head("main")) }

func (w *world) secret(value string) string {
	w.secrets = append(w.secrets, value)
	return value
}

func (w *world) remote(user, token string) string {
	u := forgetest.Must(url.Parse(w.repo.GitURL()))
	u.User = url.UserPassword(user, token)
	return u.String()
}

// exec runs a program on a machine that has chant and Terraform, and no git identity or credentials.
func (w *world) exec(dir, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(w.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	cmd.Env = []string{
		"PATH=" + os.Getenv(binVar) + ":" + w.home + "/bin:" + os.Getenv("PATH"), "HOME=" + w.home, "GIT_CONFIG_NOSYSTEM=1", "NO_COLOR=1",
		"ACT_DISABLE_VERSION_CHECK=1", "DOCKER_HOST=unix://" + w.home + "/none.sock", "CHECKPOINT_DISABLE=1",
		"CHANT_TERRAFORM=" + w.home + "/bin/recorded", "CHANT_WRITABLE=" + w.state,
		"CHANT_PASS_ENV=default,*TOKEN,*KEY", "CLOUD_TOKEN=passed", "TMPDIR=" + w.home,
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (w *world) chant(line string) {
	w.Helper()
	if out, err := w.exec(w.laptop, filepath.Join(os.Getenv(binVar), "chant"), strings.Fields(line)...); err != nil {
		w.Fatalf("chant %s: %v\n%s", line, err, out)
	}
}

// wantJobs checks a run. chant only warns about much that a job is not permitted to do, so that fails too.
func (w *world) wantJobs(got, want jobs, log string) {
	w.Helper()
	w.Log(log)
	if !maps.Equal(got, want) {
		w.Fatalf("jobs are %v, want %v", got, want)
	}
	for line := range strings.Lines(log) {
		if strings.Contains(line, "warning: ") && !strings.Contains(line, "Terraform does not get") {
			w.Errorf("unexpected %s", line)
		}
	}
}

// report reads a report from an artifact of the last run.
func (w *world) report(dir, name string) report.Report {
	w.Helper()
	var r report.Report
	w.check(json.Unmarshal(w.read(w.artifacts, dir, name), &r))
	return r
}

func (w *world) wantStatus(commit, name string, states ...string) {
	w.Helper()
	if s := w.repo.Status(commit, name); !slices.Contains(states, s.State) {
		w.Fatalf("%s is %q (%s), want %s", name, s.State, s.Description, states[0])
	}
}

func (w *world) wantApplied(root string, want bool) {
	w.Helper()
	state, _ := os.ReadFile(filepath.Join(w.state, root+".tfstate")) // missing until it applies
	if got := strings.Contains(string(state), "terraform_data"); got != want {
		w.Fatalf("%s applied: %t, want %t", root, got, want)
	}
}

func (w *world) wantNoSecretsInTerraform() {
	w.Helper()
	envs := map[string]string{}
	for _, call := range w.calls.Texts() {
		command, env, _ := strings.Cut(call, "\n")
		envs[command] += env
	}
	for _, command := range []string{"init", "plan", "apply"} {
		env := envs[command]
		if !strings.Contains(env, "CLOUD_TOKEN=passed") {
			w.Errorf("terraform %s did not get the cloud login", command)
		}
		for _, secret := range w.secrets {
			if strings.Contains(env, secret) {
				w.Errorf("terraform %s got the secret %s", command, secret)
			}
		}
	}
}
