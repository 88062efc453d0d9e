package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestChangedPathsCallForTheirPackages(t *testing.T) {
	t.Parallel()
	all := module(t)
	const e2e, moved = "make e2e PKG=./", "make e2e-moved PKG=./"
	for file, want := range map[string][]string{
		"docs/guides/hotfix.md":                  nil,
		"engine/gate/gate_test.go":               nil,
		"engine/gate/new.go":                     {e2e + "app/cli", e2e + scenarios, e2e + stages, e2e + "cmd/chant", "make histories"},
		"go.mod":                                 {e2e + "..."},
		"library_e2e_test.go":                    {"make e2e-moved PKG=."},
		"charts/testdata/default.values.yaml":    {e2e + "app/internal/dev/dist", moved + "app/internal/e2e/chart"},
		"app/internal/dev/mutants/jobs_test.go":  {e2e + "app/internal/dev/mutants"},
		"sql/queries/new.sql":                    {e2e + "app", e2e + soundness},
		"app/cli/new.go":                         {e2e + "app/cli", e2e + scenarios, e2e + "cmd/chant"},
		"forges/gitlab/new.go":                   {e2e + conformance, moved + conformance},
		histories + "/testdata/server/new.steps": {e2e + histories, moved + histories},
	} {
		if diff := cmp.Diff(want, declared.commandsFor([]string{file}, all)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", file, diff)
		}
	}
}

func TestChangesCountFromTheMainBranch(t *testing.T) {
	enterModule(t)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	run := func(line string) {
		t.Helper()
		if _, err := git(t.Context(), strings.Fields("-c user.name=test -c user.email=test@example.test "+line)...); err != nil {
			t.Fatal(err)
		}
	}
	write := func(file string) {
		t.Helper()
		if err := os.WriteFile(filepath.FromSlash(file), []byte("package p\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(what, base string, want ...string) {
		t.Helper()
		var out strings.Builder
		if err := advise(t.Context(), &out, levels{}, base); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, rest := range strings.Split(out.String(), "make e2e PKG=")[1:] {
			got = append(got, strings.TrimSpace(rest))
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
	}
	run("init -b main")
	run("add .")
	run("commit -m first")
	expect("no change", "")
	write("app/größe.go")
	expect("an untracked file", "", "./app")
	run("add .")
	run("commit -m second")
	expect("a commit on main, without a remote", "", "./app")
	expect("a given base", "HEAD")
	run("switch -c feature")
	expect("a new branch", "")
	run("mv app/größe.go cmd/chant")
	run("commit -m third")
	expect("a moved file", "", "./app", "./cmd/chant")
	run("switch main")
	run("update-ref refs/remotes/origin/main main")
	expect("main after a push", "")
	run("update-ref refs/remotes/origin/main feature")
	expect("main behind its remote", "")
	if err := advise(t.Context(), new(strings.Builder), levels{}, "typo"); err == nil || !strings.Contains(err.Error(), "set BASE") {
		t.Errorf("an unknown base: got %v", err)
	}
}
