package soundness_test

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/record"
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
	pr = w.propose("both", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": plain("two")})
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

// outcomes returns what the ledger says that the runs did to each root, as in "net applied".
func (w *world) outcomes() string {
	w.t.Helper()
	var all []string
	for _, path := range w.onLedger("_changes/") {
		for _, root := range must(record.ParseChanges([]byte(w.git("show", ledgerRef+":"+path))))(w.t).Roots {
			all = append(all, root.Root+" "+string(root.Outcome))
		}
	}
	return strings.Join(all, ", ")
}

func TestAStoppingServerServesUntilItsStepEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t, chain("root"), settings{})
	w.start()
	pr, _, net := w.applyingNet("start")
	w.terminate(w.server)

	w.awaitStatus(w.propose("other", tf("app", plain("three"))).Head(), "chant/plan", "success", "planned")
	if !w.server.running() || w.git("for-each-ref", leaseRefs) == "" {
		t.Fatal("the server or its lease is gone while its step runs")
	}
	net.release()
	<-w.server.exited
	if code, leases := w.server.cmd.ProcessState.ExitCode(), w.git("for-each-ref", leaseRefs); code != 0 || leases != "" {
		t.Errorf("exit code %d, leases %q", code, leases)
	}
	if got := w.outcomes(); got != "net applied" {
		t.Errorf("the ledger has %q, want only net", got)
	}
	w.holds("app", "")

	w.start()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 2 roots")
	w.holds("app", "two")
	if n := w.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want once for each root", n)
	}
}

func TestAStoppingServerRecordsAnApplyWhoseLastStepEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	app := w.tool.at(t, "apply", "start")
	w.green(merge)
	app.wait(w.ctx)
	w.terminate(w.server)
	app.release()
	<-w.server.exited
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says that %q is applied, want %s", got, merge)
	}
}
