// Package testenv finds the programs that chant's own tests need and starts a
// local AWS. It is exported only so that tests in every folder can import it,
// and is not part of the supported API.
package testenv

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	landlock "github.com/landlock-lsm/go-landlock/landlock/syscall"
)

// Dir is where `make tools` installs: $TEST_TOOLS, or .cache/tools in the module.
func Dir() string {
	if dir := os.Getenv("TEST_TOOLS"); dir != "" {
		return dir
	}
	return filepath.Join(moduleDir(), ".cache", "tools")
}

func moduleDir() string {
	dir, _ := os.Getwd() // without one, nothing is found there
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// Missing skips a test that this machine cannot run, or fails it with CI=true.
// The reason should say how to get what is missing.
func Missing(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf("%s (CI=true allows no skips)", reason)
	}
	t.Skip(reason)
}

var installHints = map[string]string{
	"bwrap":          "apt-get install bubblewrap",
	"chromium":       "apt-get install chromium",
	"git-lfs":        "apt-get install git-lfs",
	"initdb":         "apt-get install postgresql",
	"ssh-keygen":     "apt-get install openssh-client",
	"etcd":           condaHint,
	"kube-apiserver": condaHint,
	"kubectl":        condaHint,
	"fish":           condaHint,
	"conftest":       condaHint,
	"zsh":            condaHint,
	"gitea":          condaHint,
	"helm":           condaHint,
	"moto_server":    condaHint,
	"terragrunt":     condaHint,
	"tofu":           "make tools",

	"act":             condaHint,
	"actionlint":      condaHint,
	"gitlab-ci-local": "install npm, then run make tools",
	"rsync":           "apt-get install rsync",
}

const condaHint = "install micromamba or conda, then run make tools"

// Find looks for a program on PATH, then in Dir. In the second case it extends
// PATH, so that the code under test finds the program too.
func Find(name string) (string, error) {
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	bin := filepath.Join(Dir(), "bin")
	if path, err := exec.LookPath(filepath.Join(bin, name)); err == nil {
		return path, os.Setenv("PATH", os.Getenv("PATH")+string(os.PathListSeparator)+bin)
	}
	if hint, ok := installHints[name]; ok {
		return "", fmt.Errorf("%s is missing: %s", name, hint)
	}
	return "", fmt.Errorf("%s is missing: install it and put it on PATH", name)
}

// FindPlanner returns the program that $TEST_PLANNER names, else terraform, else tofu.
func FindPlanner() (string, error) {
	if name := os.Getenv("TEST_PLANNER"); name != "" {
		return Find(name)
	}
	if path, err := Find("terraform"); err == nil {
		return path, nil
	}
	return Find("tofu")
}

// FindProviders returns a filesystem mirror, for terraform and tofu, of the
// providers aws, archive, local, null, random and tls.
func FindProviders() (string, error) {
	dir := filepath.Join(Dir(), "plugins")
	if _, err := os.Stat(dir); err != nil {
		return "", fmt.Errorf("the provider mirror is missing: %s", condaHint)
	}
	return dir, nil
}

// Program is Find for a test, which is Missing without the program.
func Program(t testing.TB, name string) string {
	t.Helper()
	return require(t, func() (string, error) { return Find(name) })
}

// Planner is FindPlanner for a test.
func Planner(t testing.TB) string {
	t.Helper()
	return require(t, FindPlanner)
}

// Providers is FindProviders for a test.
func Providers(t testing.TB) string {
	t.Helper()
	return require(t, FindProviders)
}

func require(t testing.TB, find func() (string, error)) string {
	t.Helper()
	path, err := find()
	if err != nil {
		Missing(t, err.Error())
	}
	return path
}

// Sandbox requires a bubblewrap that works. In many containers it can be
// installed but may not create namespaces.
func Sandbox(t testing.TB) {
	t.Helper()
	probe := exec.CommandContext(t.Context(), Program(t, "bwrap"), "--unshare-pid", "--ro-bind", "/", "/", "--proc", "/proc", "/bin/sh", "-c", ":")
	if out, err := probe.CombinedOutput(); err != nil {
		Missing(t, fmt.Sprintf("bwrap does not work here (%q): allow unprivileged user namespaces", out))
	}
}

// Root requires the root user.
func Root(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		Missing(t, "switching users needs root: run the tests as root")
	}
}

// Isolation requires what a value of the isolation setting needs.
func Isolation(t testing.TB, name string) {
	t.Helper()
	switch name {
	case "auto", "bwrap":
		Sandbox(t)
	case "landlock":
		if version, err := landlock.LandlockGetABIVersion(); err != nil || version < 3 {
			Missing(t, "Landlock does not work here: use Linux 6.2 or newer")
		}
	case "user":
		Root(t)
	}
}
