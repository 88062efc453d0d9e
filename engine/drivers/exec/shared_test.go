package exec

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSharedPathsCanBeReadOnly(t *testing.T) {
	t.Parallel()
	for _, wall := range testWalls(t) {
		t.Run(wall.Name(), func(t *testing.T) {
			t.Parallel()
			shared := workDir(t)
			state := filepath.Join(shared, "state")
			if err := os.WriteFile(state, []byte("kept\n"), 0o666); err != nil {
				t.Fatal(err)
			}
			work := workDir(t)
			script := `cat "$1/state"; ln "$1/state" "$2/link" && echo x >"$2/link"; echo x >"$1/state"; mv "$1/state" "$2"; rm "$1/state"; mkdir "$1/new"`
			cmd, err := wall.Wrap(shell(script, shared, work), View{ReadWrite: []string{work}, Shared: []string{shared}, SharedReadOnly: true})
			if wall.Name() == WallUser {
				if err == nil || !strings.Contains(err.Error(), "cannot keep a plan from changing "+shared) {
					t.Errorf("got %v, want a refusal", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			res, err := Run(t.Context(), cmd)
			if err != nil || string(res.Stdout) != "kept\n" {
				t.Errorf("got %q %q, %v", res.Stdout, res.Stderr, err)
			}
			entries, _ := os.ReadDir(shared)
			if data, err := os.ReadFile(state); string(data) != "kept\n" || len(entries) != 1 {
				t.Errorf("the state is %q among %v, %v", data, entries, err)
			}
		})
	}
}
