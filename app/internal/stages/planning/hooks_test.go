package planning

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

func TestHooksAreSource(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, commands := range [][]string{nil, {"a"}, {"a", "b"}, {"b", "a"}} {
		hash, err := sourceV2(map[string]digest.Value{}, project.Root{Hooks: project.Hooks{BeforeInit: commands}}, nil, "")
		if err != nil || seen[hash] {
			t.Errorf("%q has the hash of other commands (%v)", commands, err)
		}
		seen[hash] = true
	}
	stored, _ := digest.Decode([]byte(`{"files":{},"move":"","binary":"","version":"","watch":[],"volatile":[]}`))
	if hash, _ := digest.Of("member-source-2", stored); !seen[hash.String()] {
		t.Error("the hash of a root without hooks changed")
	}
}

func TestHooksStartFromTheCommit(t *testing.T) {
	t.Parallel()
	trees := &worktrees{planner: &stagetest.Hostile{}, from: t.TempDir(), dir: t.TempDir(), made: map[string][]string{}}
	for range 2 {
		target := engine.Target{Member: "a", Root: project.Root{Dir: ".", Hooks: project.Hooks{BeforeInit: []string{"mkdir made"}}}}
		if err := trees.prepare(&target, "."); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(filepath.Join(target.Worktree, "made"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	trees.remove("a")
	if left, _ := os.ReadDir(trees.dir); len(left) > 0 {
		t.Errorf("%v stays", left)
	}
}
