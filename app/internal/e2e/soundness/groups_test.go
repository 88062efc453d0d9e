//go:build e2e || soak

package soundness_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// grouped is a root and the reader of its output, which are planned together.
func grouped() project {
	return project{groups: true, roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")}}}
}

// changeBoth proposes another value of net, and app with it.
func (w *world) changeBoth(value string) *forgetest.Pull {
	w.t.Helper()
	return w.propose(value, map[string]string{
		"roots/net/main.tf": plain(value), "roots/app/main.tf": reader + "# " + value + "\n",
	})
}

// eachOnce checks that the resource of each root is in that root's state alone, and
// that no journal of a group is left.
func (w *world) eachOnce(roots ...string) {
	w.t.Helper()
	for _, root := range roots {
		var state struct {
			Lineage   string                                      `json:"lineage"`
			Resources []struct{ Module, Mode, Type, Name string } `json:"resources"`
		}
		if err := json.Unmarshal(must(os.ReadFile(w.StateFile(root)))(w.t), &state); err != nil {
			w.t.Fatal(err)
		}
		managed := []string{}
		for _, r := range state.Resources {
			if r.Mode == "managed" {
				managed = append(managed, r.Module+r.Type+"."+r.Name)
			}
		}
		if fmt.Sprint(managed) != "[terraform_data.service]" || state.Lineage == "" {
			w.t.Errorf("the state of %s, lineage %q, holds %v", root, state.Lineage, managed)
		}
	}
	if left := w.journals(); len(left) > 0 {
		w.t.Errorf("journals are left: %v", left)
	}
}

// journals returns the journals of the group applies that have not ended.
func (w *world) journals() []string {
	return must(filepath.Glob(filepath.Join(w.Dir, "server", "locks", "groups", "*")))(w.t)
}

// kill -9 of the server at the steps of a group's apply, and of everything it started
// with it: the apply ends, each resource is in one state, and what ended is not
// repeated.
func TestAGroupWhoseServerIsKilledEndsOnce(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, command, place string
		all                  bool // what the server started is killed too
		waits                bool // it then waits for a person, because a new plan would create again
		applies              int
		inCI                 bool // the soak runs the others
	}{
		{name: "while the locks are taken", command: "console", place: "start", applies: 1},
		{name: "before terraform applies", command: "apply", place: "start", applies: 1},
		{name: "before terraform applies and it with the server", command: "apply", place: "start", all: true, waits: true, applies: 2},
		{name: "after terraform applied", command: "apply", place: "end", applies: 1},
		{name: "after terraform applied and its supervisor with the server", command: "apply", place: "end", all: true, applies: 1},
		{name: "before the first state is given back", command: "state-push", place: "start", applies: 1},
		{name: "between the states", command: "state-push", place: "end", applies: 1, inCI: true},
		{name: "between the states and all with the server", command: "state-push", place: "end", all: true, applies: 1},
	} {
		if !tt.inCI && !testenv.Soak {
			continue
		}
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, grouped(), settings{})
			w.start()
			pr := w.changeBoth("two")
			w.approved(pr)
			merge := w.merged(pr, "merge")
			at := w.tool.at(t, tt.command, tt.place)
			w.green(merge)
			at.wait(w.ctx)
			below := descendants(t, w.server.cmd.Process.Pid)
			w.server.kill()
			if tt.all {
				for _, pid := range below {
					_ = syscall.Kill(pid, syscall.SIGKILL)
				}
			}
			at.release() // the surviving processes continue
			w.start()
			if tt.waits {
				w.resumeInterrupted(pr, tt.applies-1)
			}
			w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
			w.holds("net", "two")
			w.holds("app", "reads two")
			w.eachOnce("net", "app")
			if n := w.tool.runs("apply"); n != tt.applies {
				t.Errorf("terraform applied %d times, want %d", n, tt.applies)
			}
			if got := w.applied("prod"); got != merge {
				t.Errorf("the ledger says %q was applied, want %q", got, merge)
			}
		})
	}
}
