//go:build e2e || soak

package gitea_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/demo"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const appTF = "roots/app/main.tf"

// journey is the repository of the example, whose roots were applied before.
type journey struct {
	*world

	example *demo.World
}

func (w journey) holds(want string) {
	w.t.Helper()
	if got := must(w.example.Applied("app", "service"))(w.t); got != want+" 10.0.0.0/16" {
		w.t.Fatalf("terraform's state holds %q, want %q", got, want)
	}
}

// newJourney makes the repository. It starts no server.
func newJourney(t *testing.T) journey {
	t.Helper()
	dir := t.TempDir()
	two := demo.TwoRoots()
	two.Alone = true
	two.NoReviews = true
	example := &demo.World{Example: two, Dir: dir, State: filepath.Join(dir, "state"), Terraform: testenv.Planner(t)}
	if err := os.Mkdir(example.State, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := example.ApplyFirst(t.Context()); err != nil {
		t.Fatal(err)
	}
	return journey{newWorld(t, dir, must(example.Files())(t)), example}
}

func TestAnApprovedMergeAppliesWhenItIsGreen(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	w.token = w.Token(t, "chant", "write:repository", "write:issue", "read:user") // as the installation guide says
	w.serve()
	p := w.propose("wider", "Serve", w.edits(appTF, "listens in", "serves"))
	w.status(p.head, "chant/plan", "success", "1 root, 1 resource to change")
	w.noted(p, "waits for 1 approval")
	w.reviews("alice", p, "Looks right.")
	w.approved(p)
	sha := w.merges(p, "merge")
	if record := w.recorded(sha); !strings.Contains(record, `"status": "approved"`) || !strings.Contains(record, `alice`) {
		t.Fatalf("the record of the merge: %s", record)
	}
	w.holds("listens in")
	w.green(sha)
	w.status(p.head, "chant/apply", "success", "applied")
	w.status(sha, "chant/apply", "success", "applied")
	w.holds("serves")
}
