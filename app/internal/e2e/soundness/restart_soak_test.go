//go:build soak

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

func TestAStoppingServerRecordsAnApplyWhoseLastStepEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	_, merge, app := applyingApp(w, "start")
	w.terminate(w.server)
	app.release()
	<-w.server.exited
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says that %q is applied, want %s", got, merge)
	}
}

func TestAStepOnALostMachineWaitsForAPerson(t *testing.T) {
	t.Parallel()
	for _, applyBy := range []string{"root", "environment"} {
		t.Run(applyBy, func(t *testing.T) {
			t.Parallel()
			events := newReceiver(t)
			w := newWorld(t, chain(applyBy), events.settings)
			w.start()
			pr, merge, net := w.applyingNet("start")
			w.loseMachine(w.server, w.stateDir(), net)

			w.start()
			w.awaitStatus(merge, "chant/apply", "pending", "may still be applying on a lost machine; once it has ended, comment `chant apply prod ")
			w.awaitNote(pr, "No state lock shows that it has ended")
			w.awaitNote(pr, "`net` may still be applying on a lost machine\n")
			w.sweep()
			if n := w.tool.runs("apply"); n != 1 {
				t.Fatalf("terraform applied %d times before anyone checked the lost step", n)
			}
			must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
			w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 2 roots")
			w.holds("app", "two")
			events.expect(w, "failed[app net] [1] applied[app net] [1]")
			if holds := w.git("show", ledgerRef+":"+record.HoldsPath("", "prod")); strings.Contains(holds, "running") {
				t.Errorf("steps are still listed: %s", holds)
			}
		})
	}
}

func TestARestoredDatabaseDoesNotRepeatAnOldConfirmation(t *testing.T) {
	t.Parallel()
	w := newWorld(t, chain("root"), settings{})
	w.start()
	pr, merge, net := w.applyingNet("start")
	restore := backUp(w)
	early := must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.await("the reply", func() bool { return strings.Contains(w.shown(), fmt.Sprintf("-%d-1 -->", early.ID)) })
	w.loseMachine(w.server, w.stateDir(), net)
	w.start()
	w.awaitStatus(merge, "chant/apply", "pending", "may still be applying on a lost machine")

	w.server.stop()
	restore()
	w.start()
	w.sweep()
	if n := w.tool.runs("apply"); n != 1 {
		t.Fatalf("terraform applied %d times before anyone checked the lost step", n)
	}
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 2 roots")
}

func TestANewerCommitLeavesAloneWhatALostStepReads(t *testing.T) {
	t.Parallel()
	w := newWorld(t, chain("root"), settings{})
	w.start()
	older, merge, app := applyingApp(w, "start")
	w.loseMachine(w.server, w.stateDir(), app)
	w.start()
	w.awaitStatus(merge, "chant/apply", "pending", "app may still be applying on a lost machine")

	newer := w.propose("net", tf("net", plain("three")))
	w.approved(newer)
	merge = w.merged(newer, "merge")
	w.green(merge)
	w.awaitStatus(merge, "chant/apply", "pending", "comment `chant apply prod app`")
	w.awaitNote(newer, "`net` waits for `app`")
	if n := w.tool.runs("apply"); n != 1 {
		t.Fatalf("terraform applied %d times before anyone checked the lost step", n)
	}
	must(w.Forge.As(w.Alice).Comment(newer, "chant apply prod app"))(t)
	w.awaitStatus(older.Head(), "chant/apply", "success", "applied")
	w.awaitStatus(newer.Head(), "chant/apply", "success", "applied")
	w.holds("net", "three")
	w.holds("app", "two")
}

// The step ends, but neither its supervisor nor the server can record that, as on a full disk.
func TestAnApplyThatNobodySawSucceedIsAnnounced(t *testing.T) {
	t.Parallel()
	events := newReceiver(t)
	w := newWorld(t, oneRoot(), events.settings)
	w.start()
	pr, merge, app := applyingApp(w, "end")
	killAll(t, w.server)
	app.release()
	w.start()
	w.awaitStatus(merge, "chant/apply", "success", "applied: 1 root, 1 resource changed")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 1 root")
	events.expect(w, "applied[app] [1]")
	if got, n := outcomes(w), w.tool.runs("apply"); got != "app applied" || n != 1 {
		t.Errorf("the ledger has %q, after %d applies", got, n)
	}
}

func TestARestoredDatabaseCatchesUpWithTheLedger(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name              string
		hasRun, announced bool
	}{
		{name: "from before the run"},
		{name: "from during the run", hasRun: true},
		{name: "from during a run that was announced", hasRun: true, announced: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			events := newReceiver(t)
			w := newWorld(t, oneRoot(), events.settings)
			w.start()
			w.idle()
			restore := backUp(w)
			pr, merge, app := applyingApp(w, "start")
			w.awaitStatus(merge, "chant/apply", "pending", "applying")
			w.awaitStatus(pr.Head(), "chant/apply", "pending", "applying")
			if c.hasRun {
				restore = backUp(w)
			}
			if c.announced {
				app.release()
				events.expect(w, "applied[app] [1]")
				w.server.kill()
			} else {
				released := w.proxy.at(after, removal(leaseRefs))
				app.release()
				released.wait(w.ctx, t)
				w.server.kill()
				released.on <- drop
			}
			restore()

			w.start()
			w.awaitStatus(merge, "chant/apply", "success", "applied")
			w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 1 root")
			w.sweep()
			events.expect(w, "applied[app] [1]")
			if got, n := outcomes(w), w.tool.runs("apply"); got != "app applied" || n != 1 {
				t.Errorf("the ledger has %q, after %d applies", got, n)
			}
		})
	}
}

// applyingApp is like applyingNet, for the project oneRoot.
func applyingApp(w *world, place string) (pr *forgetest.Pull, merge string, at *stop) {
	w.t.Helper()
	return w.applying(tf("app", plain("two")), place)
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
