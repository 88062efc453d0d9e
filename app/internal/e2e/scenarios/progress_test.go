//go:build e2e || soak

package scenarios_test

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

func (w *world) sweep() {
	w.t.Helper()
	w.check(w.watch.Sweep(w.t.Context()))
}

// waitsFor checks what operators are shown of a pull request. The reason "" means nothing.
func (w *world) waitsFor(p *forgetest.Pull, reason mergestatus.Reason) {
	w.t.Helper()
	db := forgetest.Must(store.Open(w.t.Context(), w.watch.Database))
	defer func() { w.check(db.Close()) }()
	w.await("the reason "+string(reason), func() bool {
		var got mergestatus.Reason
		for _, u := range forgetest.Must(storage.Unapplied(w.t.Context(), db)) {
			if u.Number == p.Number {
				got = u.Reason
			}
		}
		return got == reason
	})
}

func (w *world) mentions(p *forgetest.Pull, text string) (n int) {
	for _, c := range w.repo.Comments(p.Number) {
		if strings.Contains(c.Body, "@bob: ") && strings.Contains(c.Body, text) {
			n++
		}
	}
	return n
}

func withChecks(_ *world, files map[string]string) {
	text := strings.Replace(files["chant.workspace.json"], `"greenOnMerge": true`, `"tick": true`, 1)
	files["chant.workspace.json"] = strings.Replace(text, `"schema": 1`, `"schema": 1, "ci": {"green": {"branch": "main", "phases": {"test": ["unit"]}, "require": ["test"]}}`, 1)
}

var progress = []struct {
	name, hosts, env string
	edit             func(*world, map[string]string)
	play             func(w *world)
}{
	{"the declared branch is renamed", "only server", `"applyBy": "root"`, nil, func(w *world) {
		w.ship("prod", "a", "second")
		earlier := w.propose("a", "third")
		w.merge(earlier)
		w.waitsFor(earlier, mergestatus.ReasonApproval)
		w.check(w.repo.RenameBranch("main", "trunk", w.forge.User("alice")))
		w.waitsFor(earlier, mergestatus.ReasonDeclaration)
		open := func(branch string, files map[string]string) *forgetest.Pull {
			forgetest.Must(w.repo.Commit(branch, files, w.forge.User("bob")))
			return forgetest.Must(w.repo.OpenPullRequest(w.forge.User("bob"), branch, "trunk", "Change"))
		}
		p, waits := open("other", root("b", "second")), open("later", root("a", "fourth"))
		w.status(p, "chant/plan", "failure", "main, which no longer exists")
		w.merge(p)
		w.status(p, "chant/apply", "failure", "main, which no longer exists")
		w.noted(p, "prod", "changes the name to `trunk`")

		text := forgetest.Must(w.repo.ReadFile("trunk", "chant.workspace.json"))
		fix := open("fix", map[string]string{"chant.workspace.json": strings.ReplaceAll(text, `"main"`, `"trunk"`)})
		w.status(fix, "chant/plan", "success", "replaces the branch main")
		w.merge(fix)
		w.status(waits, "chant/plan", "success", "")
		w.approve(p, "prod", "green-")
		w.holds("b", "second")
		w.approve(earlier, "prod", "green-")
		w.status(earlier, "chant/apply", "success", "applied")
		w.waitsFor(earlier, "")
	}},
	{"two pull requests have one head", "only server", `"blockMerge": true`, nil, func(w *world) {
		first := w.propose("a", "second")
		w.check(w.repo.ForcePush("again", first.Head(), w.forge.User("bob")))
		second := forgetest.Must(w.repo.OpenPullRequest(w.forge.User("bob"), "again", "main", "Again"))
		w.approve(second, "prod", "pr-")
		w.status(second, "chant/plan", "pending", "#1: ")
		posted := len(w.repo.AllStatuses(first.Head()))
		w.say(first, remark{"alice", "chant explain", counted("")})
		w.say(second, remark{"alice", "chant explain", counted("")})
		w.await("no new status", func() bool { return len(w.repo.AllStatuses(first.Head())) == posted })
		w.check(first.Close(w.forge.User("bob")))
		w.status(second, "chant/plan", "success", "")
	}},
	{"a reopened pull request is planned again, and a deleted note returns", "only server soak", `"approveOnReview": true`, nil, func(w *world) {
		p := w.propose("a", "second")
		w.noted(p, "prod", "first")
		w.check(p.Close(w.forge.User("bob")))
		w.noted(p, "prod", "closed without a merge")
		w.check(os.WriteFile(w.state("a"), []byte(`"elsewhere"`), 0o600))
		w.check(p.Reopen(w.forge.User("bob")))
		w.noted(p, "prod", "elsewhere")

		w.check(w.forge.As(w.forge.User("robot-admin")).DeleteComment(forgetest.Must(w.repo.CommentWith(p.Number, project.NoteMarker("prod", "")))))
		w.sweep()
		w.noted(p, "prod", "elsewhere")
		forgetest.Must(w.forge.As(w.forge.User("alice")).Review(p, "APPROVE", ""))
		w.noted(p, "prod", "approved by")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
	}},
	{"checks do not start, and then fail", "only server soak", `"applyBy": "root"`, withChecks, func(w *world) {
		p := w.propose("a", "second")
		w.line(p, "prod", "pr-") // no approval: a newer one would rewrite the record that is aged below
		w.merge(p)
		w.waitsFor(p, mergestatus.ReasonChecks)
		old := w.mergeRecord("main")
		old.Timestamp = gate.Timestamp(time.Now().Add(-mergestatus.ChecksPatience))
		file := record.MergePath("", "prod", old.Commit)
		recorded := forgetest.Must(w.repo.ReadFile(ledger.Branch, file))
		store := func(text string) {
			w.repairLedger(func() {
				forgetest.Must(w.repo.Commit(ledger.Branch, map[string]string{file: text}, w.forge.User("robot")))
			})
		}
		store(string(old.JSON()))
		w.sweep()
		w.status(p, "chant/apply", "failure", "unit did not start")
		w.waitsFor(p, mergestatus.ReasonChecksMissing)

		store(recorded)
		for _, result := range []string{"failure", "", "failure"} {
			forgetest.Must(w.repo.SetCheck(old.Commit, "unit", map[bool]string{true: "in_progress", false: "completed"}[result == ""], result))
			w.sweep()
		}
		w.waitsFor(p, mergestatus.ReasonChecksFailed)
		w.await("one mention of each", func() bool { return w.mentions(p, "did not start") == 1 && w.mentions(p, "failed") == 1 })
		forgetest.Must(w.repo.SetCheck(old.Commit, "unit", "completed", "success"))
		w.approve(p, "prod", "green-")
		w.status(p, "chant/apply", "success", "applied")
		w.waitsFor(p, "")
	}},
	{"the checks of a rewritten tip fail", "only server", `"applyBy": "root"`, withChecks, func(w *world) {
		start := w.head()
		p := w.propose("a", "second")
		w.line(p, "prod", "pr-")
		w.merge(p)
		w.waitsFor(p, mergestatus.ReasonChecks)
		forgetest.Must(w.repo.SetCheck(w.rewrite("bob", start, nil), "unit", "completed", "failure"))
		w.waitsFor(p, mergestatus.ReasonRewritten)
		w.sweep()
		w.noted(p, "prod", "`unit` failed")
	}},
	{"recording keeps failing", "only server soak", `"applyBy": "root"`, withChecks, func(w *world) {
		p := w.propose("a", "second")
		w.approve(p, "prod", "pr-")
		w.check(w.watch.Idle(w.t.Context()))
		w.watch.Busy = true
		w.forge.Faults.Fail(forgetest.Match{Path: "/pulls/1/commits"}, http.StatusBadRequest, 0)
		w.merge(p)
		w.status(p, "chant/apply", "failure", "record job keeps failing")
		w.waitsFor(p, mergestatus.ReasonJobFailing)
		w.forge.Faults.Clear()
		w.watch.Busy = false
		onMerge := func(state, text string) {
			w.await(state+" on the merge commit: "+text, func() bool {
				s := w.repo.Status(p.MergeCommit(), "chant/apply")
				return s.State == state && strings.Contains(s.Description, text)
			})
		}
		onMerge("pending", "recording has resumed")

		later := forgetest.Must(w.repo.Commit("main", map[string]string{"README.md": "text"}, w.forge.User("bob")))
		forgetest.Must(w.repo.SetCheck(later, "unit", "completed", "success"))
		w.status(p, "chant/apply", "success", "applied")
		onMerge("success", "included in the apply")
	}},
}

func TestMergesSayWhatTheyWaitFor(t *testing.T) {
	t.Parallel()
	for _, s := range progress {
		runCase(t, s.name, s.hosts, func(t *testing.T, host string) {
			t.Helper()
			w := newWorld(t, host, []string{`"prod", ` + s.env}, s.edit)
			w.react = hosts[host](w)
			s.play(w)
		})
	}
}
