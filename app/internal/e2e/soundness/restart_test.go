//go:build e2e || soak

package soundness_test

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/app/internal/server/notify"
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
	return w.applying(map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": plain("two")}, place)
}

// applyingApp is applyingNet for oneRoot.
func applyingApp(w *world, place string) (pr *forgetest.Pull, merge string, at *stop) {
	w.t.Helper()
	return w.applying(tf("app", plain("two")), place)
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

// outcomes returns what the ledger says that the runs did to each root, as in "net applied".
func outcomes(w *world) string {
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
	if got := outcomes(w); got != "net applied" {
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

func killAll(t *testing.T, s *server) {
	t.Helper()
	below := descendants(t, s.cmd.Process.Pid)
	s.kill()
	for _, pid := range below {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

// loseMachine kills a server with all its processes, takes its disk away and lets its lease lapse.
func (w *world) loseMachine(s *server, stateDir string, at *stop) {
	w.t.Helper()
	killAll(w.t.(*testing.T), s)
	at.release()
	must(0, os.Rename(stateDir, stateDir+".lost"))(w.t)
	w.git("update-ref", "-d", "refs/chant/lease/ci-apply/prod")
}

func (w *world) stateDir() string { return filepath.Join(w.Dir, "server") }

// backUp copies the database, and returns what restores it into an empty state directory.
func backUp(w *world) (restore func()) {
	w.t.Helper()
	backup := filepath.Join(w.t.TempDir(), "chant.db")
	db := must(sql.Open("sqlite", "file:"+w.watch.Database+"?mode=ro&_pragma=busy_timeout(60000)"))(w.t)
	must(db.ExecContext(w.ctx, "VACUUM INTO ?", backup))(w.t)
	must(0, db.Close())(w.t)
	return func() {
		must(0, errors.Join(os.RemoveAll(w.stateDir()), os.Mkdir(w.stateDir(), 0o700)))(w.t)
		must(0, os.WriteFile(w.watch.Database, must(os.ReadFile(backup))(w.t), 0o600))(w.t)
	}
}

// receiver collects notifications.
type receiver struct {
	settings

	mu     sync.Mutex
	events []string
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := &receiver{}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		var e notify.Event
		if err := json.NewDecoder(request.Body).Decode(&e); err != nil {
			t.Error(err)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.events = append(r.events, fmt.Sprint(e.Type, e.Roots, e.PullRequests))
	}))
	t.Cleanup(server.Close)
	r.more = "notifications: {webhookUrl: '" + server.URL + "', webhookSecret: test-secret-0123456789}\n"
	return r
}

// expect checks all events so far, once the server has none left to send.
func (r *receiver) expect(w *world, want string) {
	w.t.Helper()
	w.idle()
	w.watch.Busy = true
	w.await("the notifications", func() bool {
		return w.count(`SELECT count(*) FROM river_job WHERE kind = 'notify' AND state <> 'completed'`) == 0
	})
	w.watch.Busy = false
	r.mu.Lock()
	defer r.mu.Unlock()
	if got := strings.Join(r.events, " "); got != want {
		w.t.Errorf("events: %s, want %s", got, want)
	}
}
