//go:build e2e || soak

package soundness_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
)

// awaitLog waits for a text in the server's log. That shows that the server has handled something that has no visible
// result.
func (w *world) awaitLog(text string) {
	w.t.Helper()
	w.await("the log to say "+text, func() bool {
		log, _ := os.ReadFile(w.logPath())
		return strings.Contains(string(log), text)
	})
}

func (w *world) tagged(name string) bool {
	for _, tag := range must(w.Repo.Tags())(w.t) {
		if tag.Name == name {
			return true
		}
	}
	return false
}

// A green tag counts for the commit it names, on the branch, while its checks
// pass, and never once it was revoked.
func TestATagThatAnybodyCanPushOpensNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	foreign := pr.Head() // approved and planned, and not on the branch
	merge := w.merged(pr, "merge")
	tag := func(name, commit string) {
		t.Helper()
		if err := w.Repo.CreateTags(w.Bob, commit, name); err != nil {
			t.Fatal(err)
		}
	}
	tag("ci/green/"+foreign, foreign)
	must(w.Repo.SetCheck(merge, "test", "completed", "failure"))(t)
	tag("ci/green/"+merge, merge) // by hand, over a failed check
	w.await("the tag's revocation", func() bool { return w.tagged("ci/revoked/" + merge) })
	must(w.Repo.SetCheck(merge, "test", "completed", "success"))(t)
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.idle()
	w.holds("app", "")

	next := w.propose("three", tf("app", plain("three")))
	w.approved(next)
	merge = w.merged(next, "merge")
	tag("ci/green/"+merge, foreign) // its name has one commit, but it points to another
	w.green(merge)
	w.idle()
	if n := w.tool.runs("apply"); n != 0 {
		t.Errorf("terraform applied %d times", n)
	}
	if err := w.Repo.DeleteTags(w.Bob, "ci/green/"+merge); err != nil {
		t.Fatal(err)
	}
	w.awaitStatus(next.Head(), "chant/apply", "success", "applied")
	w.holds("app", "three")
}

// A ledger that went back or vanished is not read until an operator accepts it.
func TestARewoundLedgerIsRefusedUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	for how, rewind := range map[string]func(*world){
		"rewound": func(w *world) { w.git("update-ref", ledgerRef, ledgerRef+"~1") },
		"deleted": func(w *world) { w.git("update-ref", "-d", ledgerRef) },
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, oneRoot(), settings{})
			w.start()
			pr := w.propose("two", tf("app", plain("two")))
			line := w.line(pr, opOf(pr))
			w.approved(pr)
			w.Forge.Advance(2 * time.Second)
			revoke := must(w.Forge.As(w.Alice).Comment(pr, "chant revoke"))(t)
			w.awaitReaction(revoke, "+1")
			w.idle()

			rewind(w) // so that the revocation never happened
			w.Forge.Advance(2 * time.Second)
			again := must(w.Forge.As(w.Alice).Comment(pr, line))(t)
			w.watch.Busy = true
			w.awaitReaction(again, "eyes")
			merge := must(pr.Merge("merge", w.Alice))(t)
			w.green(merge)
			w.awaitLog("the ledger does not contain the last tip seen")
			if w.reacted(again, "+1") {
				t.Error("an approval was counted on a ledger that cannot be trusted")
			}
			if n := len(w.onLedger("_merges/prod/" + merge[:2] + "/" + merge)); n != 0 {
				t.Error("the merge was recorded on it")
			}
			w.holds("app", "")

			c := must(config.Load(config.ServerSource{Source: config.Source{Path: w.config}}))(t)
			if tip := must(app.AcceptLedger(w.ctx, c, "acme/infra"))(t); how == "rewound" && tip == "" {
				t.Error("the accepted ledger is empty")
			}
			w.server.stop()
			w.start() // a restart retries the waiting jobs at once
			w.watch.Busy = false
			w.awaitReaction(again, "confused")
			if how == "rewound" { // the accepted ledger has the approval, and not its revocation
				w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
			} else {
				w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
			}
		})
	}
}
