//go:build e2e || soak

package soundness_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/chant-bot/chant/forges/forgetest"
)

// chain has two roots, of which app applies after net.
func chain(applyBy string) project {
	return project{
		envs:  []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": applyBy}},
		roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: plain("one"), after: []string{"net"}}},
	}
}

// applyingNet merges a change to both roots of a chain, and returns while net is at a place in its apply.
func (w *world) applyingNet(place string) (pr *forgetest.Pull, merge string, at *stop) {
	w.t.Helper()
	return w.applying(map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": plain("two")}, place)
}

func (w *world) applying(files map[string]string, place string) (pr *forgetest.Pull, merge string, at *stop) {
	w.t.Helper()
	pr = w.propose("two", files)
	w.approved(pr)
	merge = w.merged(pr, "merge")
	at = w.tool.at(w.t, "apply", place)
	w.green(merge)
	at.wait(w.ctx)
	return pr, merge, at
}

// terminate sends SIGTERM, and returns once the server has acted on it.
func (w *world) terminate(s *server) {
	w.t.Helper()
	_ = s.cmd.Process.Signal(syscall.SIGTERM)
	w.await("the server to begin its stop", func() bool {
		return strings.Contains(string(must(os.ReadFile(s.log.Name()))(w.t)), "stopping once the running steps have ended")
	})
}

func (w *world) stateDir() string { return filepath.Join(w.Dir, "server") }
