//go:build soak

package soundness_test

import "testing"

func TestAPullRequestThatUndoesAResetKeepsItsOwnChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}, {name: "db", tf: plain("one")}}}, settings{})
	w.start()
	start := must(w.Repo.Head("main"))(t)
	first := w.propose("first", tf("app", plain("two")))
	w.approved(first)
	w.green(w.merged(first, "merge"))
	w.awaitStatus(first.Head(), "chant/apply", "success", "applied")
	second := w.propose("second", tf("db", plain("two")))
	w.approved(second)

	must(0, w.Repo.ForcePush("main", start, w.Bob))(t)
	w.awaitNote(second, "brings that commit back")
	w.green(w.merged(second, "merge"))
	w.awaitStatus(second.Head(), "chant/apply", "success", "applied: 1 root, 1 resource changed")
	w.holds("db", "two")
}

func TestTheOpenerOfARestoredMergeCannotApproveIt(t *testing.T) {
	t.Parallel()
	p := oneRoot()
	p.envs = []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "requireReview": true}}
	w := newWorld(t, p, settings{})
	opener := w.Forge.User("carol")
	w.Repo.SetPermission(opener, "write")
	w.start()
	rewritten := must(w.Repo.Commit("rewritten", map[string]string{"NEW.md": "new\n"}, w.Bob))(t)
	must(w.Repo.Commit("first", tf("app", plain("two")), w.Bob))(t)
	first := must(w.Repo.OpenPullRequest(opener, "first", "main", "Change app"))(t)
	must(first.Merge("merge", w.Bob))(t)
	w.idle()
	second := w.propose("second", map[string]string{"README.md": "text\n"})
	must(0, w.Repo.ForcePush("main", rewritten, w.Bob))(t)
	w.idle()

	merge := w.merged(second, "merge")
	w.green(merge)
	line := w.line(second, "green-"+merge[:12])
	must(w.Forge.As(opener).Comment(second, line))(t)
	w.idle()
	if n := w.tool.runs("apply"); n != 0 {
		t.Fatal("the opener's approval has counted")
	}
	must(w.Forge.As(w.Alice).Comment(second, line))(t)
	w.awaitStatus(second.Head(), "chant/apply", "success", "applied")
	w.holds("app", "two")
}
