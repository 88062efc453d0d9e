package planning

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/examples"
)

func TestWorktreesIsolateMembers(t *testing.T) {
	t.Parallel()
	files := map[string][]byte{}
	example, err := examples.Files("two-roots")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range example {
		files[name] = []byte(strings.ReplaceAll(text, `"vars": { "cidr": { "stackOutput": { "stack": "net", "name": "cidr" } } }`, `"vars": {}`))
	}
	driver := &stagetest.Hostile{}
	driver.All.Add(2)
	stage, checkout, dir, _ := planned(t, driver, files)
	applying, err := newWorktrees(stage, checkout, driver, dir, "applying")
	if err != nil {
		t.Fatal(err)
	}
	for _, root := range []string{"net", "app"} {
		if seen, _ := driver.Seen.Load(root); seen != root {
			t.Errorf("the plan of %s found %q in its files", root, seen)
		}
		target := engine.Target{Member: root, Root: checkout.Workspace.Projects[0].Roots[root]}
		if err := applying.prepare(&target, "."); err != nil {
			t.Fatal(err)
		}
		name := filepath.Join("roots", root, "main.tf")
		for _, at := range []string{target.Worktree, checkout.Dir} {
			if text, err := os.ReadFile(filepath.Join(at, name)); err != nil || string(text) != example["roots/"+root+"/main.tf"] {
				t.Errorf("after planning, %s of %s holds %q (%v)", name, at, text, err)
			}
		}
	}
}

// planned commits files, plans them and returns the run directory.
func planned(t *testing.T, drivers stage.Drivers, files map[string][]byte) (*stage.Stage, *repository.Checkout, string, *PlanSet) {
	t.Helper()
	remote := gittest.Bare(t)
	base := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"README.md": []byte("x")}})
	head := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: files})
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone"), remote, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	client := &repository.Client{Clone: clone}
	if err := client.FetchBranch(t.Context(), "main"); err != nil {
		t.Fatal(err)
	}
	st := &stage.Stage{Kinds: stagetest.Kinds(), Drivers: drivers, Credentials: stage.OneSet(nil), NewID: uuid.NewString}
	dir := t.TempDir()
	checkout, err := client.Checkout(t.Context(), head, filepath.Join(dir, "tree"))
	if err != nil {
		t.Fatal(err)
	}
	set, err := PlanMembers(t.Context(), st, PlanInput{
		Client: client, Checkout: checkout, Project: checkout.Workspace.Projects[0], Env: project.Env{Name: "prod"},
		Base: base, Head: head, RunDir: dir,
	})
	if err != nil {
		t.Fatal(err)
	}
	return st, checkout, dir, set
}
