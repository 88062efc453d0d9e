//go:build soak

package soundness_test

import (
	"os"
	"testing"
)

// The machine of a group's apply is gone, and with it what the apply made: another one
// applies nothing of the members, says why, and goes on when an administrator answers for
// their states. When the machine comes back its journal is void.
func TestAGroupWhoseMachineIsGoneIsUnlockedByAnAdministrator(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	w.start()
	pr := w.changeBoth("two")
	merge := dies(t, w, pr)
	open := w.openGroups().Open
	if len(open) != 1 || len(open[0].Members) != 2 || open[0].Commit != merge {
		t.Fatalf("the ledger says of the group under way: %+v", open)
	}

	w.machine("-gone", "-new")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "an earlier group apply")
	w.awaitNote(pr, "chant unlock "+open[0].ID)
	w.awaitNote(pr, open[0].Journal)
	w.holds("net", "")
	if n := w.tool.runs("apply"); n != 1 {
		t.Fatalf("terraform applied %d times, want once: what was made would be made again", n)
	}
	refused := must(w.Forge.As(w.Bob).Comment(pr, "chant unlock "+open[0].ID))(t)
	w.awaitReaction(refused, "confused")

	must(w.Forge.As(w.Alice).Comment(pr, "chant unlock "+open[0].ID))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("net", "two")
	w.holds("app", "reads two")
	if got := w.openGroups(); len(got.Open) != 0 || len(got.Released) != 1 || got.Released[0].ReleasedBy != w.principal("alice") {
		t.Errorf("afterwards the ledger says %+v", got)
	}
	applied := must(os.ReadFile(w.StateFile("net")))(t)

	w.machine("-new", "-gone")
	w.green(merge)
	w.watch.Busy = true // no job recovers a group
	w.await("the void journal to be put aside", func() bool { return len(w.journals()) == 0 })
	if after := must(os.ReadFile(w.StateFile("net")))(t); string(after) != string(applied) {
		t.Error("the machine that came back changed the state that somebody answered for")
	}
}
