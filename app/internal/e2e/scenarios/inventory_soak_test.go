//go:build soak

package scenarios_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/forges/forgetest"
)

// listsRoots checks each root's applied pull request and state, as a server without runs reads them.
func (w *world) listsRoots(want string) {
	w.t.Helper()
	client := stagetest.NewClient(w.t, w.repo.Dir())
	client.DefaultBranch = "main"
	reader := inventory.Reader{
		Stage: &stage.Stage{Dir: w.t.TempDir(), NewID: rand.Text},
		Open:  func(context.Context, string) (*repository.Client, error) { return client, nil },
	}
	var rows []string
	env := forgetest.Must(reader.Read(w.t.Context(), "", nil, nil)).Envs[0]
	board := mergestatus.Derive(mergestatus.Facts{Roots: env.Facts()})
	for i, r := range env.Roots {
		rows = append(rows, fmt.Sprintf("%s #%d %s", r.Name, r.Applied.Pull, board.Roots[i].State))
	}
	if got := strings.Join(rows, ", "); got != want {
		w.t.Fatalf("the roots are %q, want %q", got, want)
	}
}

func TestTheListOfRootsAfterAFailureAndItsRevert(t *testing.T) {
	t.Parallel()
	for name, env := range map[string]string{"whole": `"prod"`, "by root": `"prod", "applyBy": "root"`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, "job", []string{env})
			w.react = hosts["job"](w)
			w.failApplies("b")
			p := w.proposeBoth()
			w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
			w.merge(p)
			w.holds("a", "second")
			w.listsRoots("a #1 up-to-date, b #0 failed")

			w.merge(w.propose("b", "first"))
			w.listsRoots("a #1 up-to-date, b #2 up-to-date")

			w.merge(w.propose("a", "third"))
			w.listsRoots("a #1 waiting, b #2 up-to-date")
		})
	}
}
