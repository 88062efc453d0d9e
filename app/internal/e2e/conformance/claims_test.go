//go:build e2e || soak

package conformance_test

import (
	"regexp"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// claims are the cases about people who claim to be someone else, in a commit or on the ledger.
func claims() []conform {
	reviewed := policy{env: object{"requireReview": true}}
	return []conform{
		{name: "a pusher is an author, and any pull request can approve the push", policy: reviewed, run: func(w *world) {
			w.begins()
			other := w.unrelated()
			sha := must(w.repo.CommitAs("main", to("second"), w.bob, w.carol.Person(), w.carol.Person(), "Change"))(w.t)
			line := w.lineOfPush(other, sha)
			w.answered(other, w.says(w.bob, other, line), "wrote")
			w.holds("first")
			w.says(w.alice, other, line)
			w.status(sha, "chant/apply", "success", "applied")
			w.holds("second")
		}},
		{name: "a push by an unknown account needs two people", soak: true, policy: reviewed, run: func(w *world) {
			w.begins()
			other := w.unrelated()
			hidden := w.writer("hidden")
			hidden.HidePushes()
			sha := must(w.repo.CommitAs("main", to("second"), hidden, w.carol.Person(), w.carol.Person(), "Change"))(w.t)
			line := w.lineOfPush(other, sha)
			w.says(hidden, other, line)
			w.idle()
			w.holds("first")
			w.says(w.alice, other, line)
			w.status(sha, "chant/apply", "success", "applied")
			w.holds("second")
		}},
		{name: "an account that pushes to a pull request in its author's name is an author", soak: true, policy: reviewed, run: func(w *world) {
			pusher := w.writer("colleague")
			must(w.repo.Commit("own", to("second"), w.bob))(w.t)
			pr := must(w.repo.OpenPullRequest(w.bob, "own", "main", "Change"))(w.t)
			must(w.repo.CommitAs("own", to("third"), pusher, w.bob.Person(), w.bob.Person(), "Change"))(w.t)
			w.planned(pr)
			must(w.forge.As(pusher).Review(pr, "APPROVE", ""))(w.t)
			w.answered(pr, w.says(pusher, pr, w.line(pr, opOf(pr))), "wrote")
			w.waitsAtGreen(pr)
			line := w.line(pr, greenOp(pr.MergeCommit()))
			w.answered(pr, w.says(pusher, pr, line), "wrote")
			w.says(w.alice, pr, line)
			w.applied(pr, "third")
		}},
		{name: "a renamed author is still the author, and a renamed approver still counts", soak: true, policy: reviewed, run: func(w *world) {
			author, approver := w.writer("single"), w.writer("junior")
			must(w.repo.Commit("own", to("second"), author))(w.t)
			own := must(w.repo.OpenPullRequest(author, "own", "main", "Change"))(w.t)
			w.planned(own)
			w.waitsAtGreen(own)
			line := w.line(own, greenOp(own.MergeCommit()))
			w.forge.RenameUser(author, "married")
			w.answered(own, w.says(author, own, line), "wrote")
			w.says(w.alice, own, line)
			w.applied(own, "second")

			next := w.propose("third")
			must(w.forge.As(approver).Review(next, "APPROVE", ""))(w.t)
			w.says(approver, next, w.line(next, opOf(next)))
			w.noted(next, "Approved by")
			w.forge.RenameUser(approver, "senior")
			w.forge.User("junior")
			w.green(w.merges(next, "merge"))
			w.applied(next, "third")
		}},
		{name: "a writer of the ledger cannot approve, or say who wrote a merge", policy: reviewed, run: func(w *world) {
			w.begins()
			other := w.unrelated()
			base := must(w.repo.Head("main"))(w.t)
			sha := must(w.repo.Commit("mine", to("second"), w.bob))(w.t)
			now := gate.Timestamp(time.Now())
			nobody := record.Merge{Commit: sha, Base: base, Env: "prod", Status: "planned", Approval: record.Approval{Status: "pending"}, Timestamp: now}
			applied := record.Apply{Env: "prod", Commit: sha, Base: base, Via: record.ViaNothing, Timestamp: now}
			w.forges(map[string]string{
				custody.Path:                      `{"version": 1}`,
				record.MergePath("", "prod", sha): string(nobody.JSON()),
				record.GreenApplyPath("", "prod"): string(applied.JSON()),
			})
			w.succeeds(w.repo.ForcePush("main", sha, w.bob))
			line := w.lineOfPush(other, sha)
			w.answered(other, w.says(w.bob, other, line), "wrote")

			words := strings.Fields(line)
			typed := gate.Record{
				Op: words[2], Gate: words[3], Environment: "prod", PlanDigest: must(digest.Parse(words[5]))(w.t), Sources: words[7],
				ResolvedBy: w.instance().Principal("alice"), Origin: gate.OriginForge, Timestamp: gate.Timestamp(time.Now().Add(time.Second)),
			}
			path := gate.Path("", typed.Op)
			w.forges(map[string]string{path: w.onLedger(path) + "\n" + string(typed.Line())})
			w.says(w.bob, other, "chant apply prod")
			w.idle()
			w.holds("first")
			w.says(w.alice, other, line)
			w.status(sha, "chant/apply", "success", "applied")
			w.holds("second")
		}},
		{name: "deleting a revocation or a freeze undoes nothing", run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			path := gate.Path("", opOf(pr))
			approved := w.onLedger(path)
			w.says(w.carol, pr, "chant revoke")
			w.unapproved(pr)
			w.forges(map[string]string{path: approved})
			w.waitsAtGreen(pr)

			w.answered(pr, w.says(w.alice, pr, "chant freeze prod --reason incident"), "Frozen")
			w.succeeds(second(w.repo.Remove(ledger.Branch, w.bob, record.HoldsPath("", "prod"))))
			w.says(w.alice, pr, w.line(pr, greenOp(pr.MergeCommit())))
			w.status(pr.Head(), "chant/apply", "pending", "frozen")
			w.holds("first")
			w.says(w.alice, pr, "chant unfreeze prod")
			w.applied(pr, "second")
		}},
	}
}

func second(_ string, err error) error { return err }

// writer returns a new account with write permission. The cases of a forge share the usual ones.
func (w *world) writer(login string) *forgetest.User {
	u := w.forge.User(login)
	w.repo.SetPermission(u, "write")
	return u
}

// unrelated opens a pull request that changes no root.
func (w *world) unrelated() *forgetest.Pull {
	w.t.Helper()
	must(w.repo.Commit("readme", map[string]string{"README.md": "Text.\n"}, w.carol))(w.t)
	return must(w.repo.OpenPullRequest(w.carol, "readme", "main", "Describe"))(w.t)
}

var quotedCommand = regexp.MustCompile("`(chant approve [^`]+)`")

// lineOfPush gets the approve command for a direct push, by following the advice in its status.
func (w *world) lineOfPush(pr *forgetest.Pull, sha string) string {
	w.t.Helper()
	w.green(sha)
	w.status(sha, "chant/apply", "pending", "on any pull request")
	asked := w.says(w.carol, pr, quotedCommand.FindStringSubmatch(w.repo.Status(sha, "chant/apply").Description)[1])
	w.answered(pr, asked, "terraform_data.service")
	return approveLine.FindString(w.answers(pr, asked.ID))
}

func (w *world) onLedger(path string) string {
	w.t.Helper()
	return must(w.repo.ReadFile(ledger.Branch, path))(w.t)
}

// forges has bob push files to the ledger.
func (w *world) forges(files map[string]string) {
	w.t.Helper()
	w.idle()
	must(w.repo.Commit(ledger.Branch, files, w.bob))(w.t)
}
