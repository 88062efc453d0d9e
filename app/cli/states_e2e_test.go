//go:build e2e || soak

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func plainRootsConfig(entries string) string {
	return `{"terraform": {"plainRoots": true, "roots": {` + entries + `}}}`
}

func rootWithState(name string) string {
	return "terraform {\nbackend \"local\" { path = \"TARGETS/" + name + "\" }\n}\nresource terraform_data a {}\n"
}

func (w *workspace) stateContains(name, text string, want bool) {
	w.t.Helper()
	if state, _ := os.ReadFile(filepath.Join(w.targets, name)); strings.Contains(string(state), text) != want {
		w.t.Fatalf("%q in state %s: want %t:\n%s\n%s%s", text, name, want, state, w.stdout, w.stderr)
	}
}

func TestAStateIsFollowedUntilItsRootIsRemoved(t *testing.T) {
	t.Parallel()
	one := plainRootsConfig(`"a": {"dir": "a"}`)
	w := newWorkspace(t, map[string]string{"chant.config.json": one, "a/main.tf": rootWithState("a")})
	flags := "--writable " + w.targets
	w.expect(Refused, w.run("apply", flags))
	w.said("this root has no state yet")
	w.approve()
	w.expect(Done, w.run("apply", flags))

	w.push(map[string]string{"chant.config.json": plainRootsConfig(`"a": {"dir": "a"}, "b": {"dir": "b"}`), "b/main.tf": rootWithState("a")})
	w.expect(Failed, w.run("apply", flags))
	w.said("a and b share one state")

	w.push(map[string]string{"chant.config.json": one, "a/main.tf": rootWithState("elsewhere")})
	w.expect(Refused, w.run("apply", flags))
	w.said("the old state with 1 resource is left behind")
	w.said("lost-state")
	w.stateContains("a", "terraform_data", true)

	// With other objects at the same addresses, the plan has no changes.
	state, err := os.ReadFile(filepath.Join(w.targets, "a"))
	other := strings.Replace(string(state), `"id": "`, `"id": "other-`, 1)
	if err := errors.Join(err, os.WriteFile(filepath.Join(w.targets, "elsewhere"), []byte(other), 0o600)); err != nil {
		t.Fatal(err)
	}
	w.push(map[string]string{"a/main.tf": rootWithState("elsewhere") + "# again\n"})
	w.expect(Refused, w.run("apply", flags))
	w.said("lost-state")

	gittest.Run(t, w.dir, "rm", "-rq", "a", "b")
	w.push(map[string]string{"chant.config.json": plainRootsConfig("")})
	w.expect(Failed, w.run("apply", flags))
	w.said("a merge that has not applied moves its state")

	w.push(map[string]string{"chant.config.json": one, "a/main.tf": rootWithState("a")})
	gittest.Run(t, w.dir, "rm", "-rq", "a")
	w.push(map[string]string{"chant.config.json": plainRootsConfig("")})
	w.runApproving(Done, "apply", flags)
	w.stateContains("a", "terraform_data", false)
}
