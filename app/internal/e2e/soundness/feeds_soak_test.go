//go:build soak

package soundness_test

import (
	"regexp"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// These histories have a merge that its root has applied, while a reader of its output has yet to.

var moreInApp = map[string]string{"roots/app/more.tf": `resource "terraform_data" "more" {}`}

func TestAnOutputAndAnEarlierApprovalOfItsReaderAddUp(t *testing.T) {
	t.Parallel()
	for _, frozen := range []string{"prod app", "prod"} {
		t.Run(frozen, func(t *testing.T) {
			t.Parallel()
			w := newChain(t, "root")
			first := w.propose("two", tf("net", known("two")))
			edits := map[string]string{"roots/net/more.tf": `output "more" { value = 1 }`}
			if frozen != "prod" {
				edits = moreInApp
			}
			second := w.propose("more", edits)
			w.approved(second)
			commands(w, first, "freeze "+frozen+" --reason x")
			w.lands(first)
			w.idle()
			w.green(w.merged(second, "merge"))
			w.idle()
			w.holds("app", "app one")
			commands(w, second, "unfreeze "+frozen)
			w.endsWithoutApproval(second)
			w.holds("web", "web app two")
		})
	}
}

func TestARevokedOutputStopsItsReaders(t *testing.T) {
	t.Parallel()
	w := newChain(t, "root")
	first := w.propose("two", tf("net", known("two")))
	commands(w, first, "freeze prod app --reason x")
	w.lands(first)
	w.idle()
	w.holds("net", "two")
	second := w.propose("more", moreInApp)
	merge := w.lands(second)
	w.idle()
	w.Forge.Advance(2e9)
	w.awaitReaction(must(w.Forge.As(w.Bob).Comment(first, "chant revoke"))(t), "+1")
	commands(w, second, "unfreeze prod app")
	line := w.asks(second, merge, "has revoked")
	w.holds("app", "app one")
	w.Forge.Advance(2e9)
	w.says(second, line)
	w.says(first, w.asks(first, merge, "`web` is not covered: it has the changes of `#2`"))
	w.endsWithoutApproval(first)
	w.holds("web", "web app two")
}

func TestAnAuthorDoesNotApproveTheReadersOfTheirOutput(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{
		more:  object{"security": []string{"review-rules"}},
		envs:  []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}},
		roots: []root{{name: "net", tf: known("none")}, {name: "app", tf: known("none")}},
	}, settings{})
	carol := w.Forge.User("carol")
	w.Repo.SetPermission(carol, "write")
	w.start()
	w.begin()
	reviews := func(who *forgetest.User, pr *forgetest.Pull) {
		t.Helper()
		must(w.Forge.As(who).Review(pr, "APPROVE", w.line(pr, opOf(pr))))(t)
		w.idle()
	}
	first := w.propose("first", map[string]string{"roots/net/main.tf": known("one"), "roots/app/main.tf": w.stateReader("net", "VALUE")})
	reviews(w.Alice, first)
	w.green(w.merged(first, "merge"))
	w.endsWithoutApproval(first)

	// Bob merges a new output without an approval, and Alice approves only net.
	unapproved := w.propose("two", tf("net", known("two")))
	w.idle()
	w.green(must(unapproved.Merge("merge", w.Bob))(t))
	w.idle()
	w.says(unapproved, regexp.MustCompile("chant approve green\\S+ \\S+root-net[^`\n]*").FindString(w.note(unapproved)))
	w.idle()
	w.holds("net", "two")

	must(w.Repo.Commit("more", moreInApp, carol))(t)
	later := must(w.Repo.OpenPullRequest(carol, "more", "main", "More"))(t)
	w.awaitNote(later, "`@bob`")
	reviews(w.Bob, later)
	merge := must(later.Merge("merge", carol))(t)
	w.green(merge)
	w.asks(later, merge, "")
	w.holds("app", "one")
}

func commands(w *world, pr *forgetest.Pull, command string) {
	w.t.Helper()
	w.says(pr, "chant "+command)
	w.idle()
}
