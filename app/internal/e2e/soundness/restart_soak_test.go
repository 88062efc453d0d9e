//go:build soak

package soundness_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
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
