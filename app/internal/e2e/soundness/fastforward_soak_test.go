//go:build soak

package soundness_test

import (
	"testing"
	"time"
)

func TestOldFastForwardsApply(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
	point := func(branch, sha string) {
		if err := w.Repo.ForcePush(branch, sha, w.Alice); err != nil {
			t.Fatal(err)
		}
	}
	start := must(w.Repo.Commit("main", map[string]string{"README.md": "A world.\n"}, w.Alice))(t)
	w.green(start)
	w.Forge.Advance(-30 * time.Hour)
	first := must(w.Repo.Commit("first", tf("app", plain("two")), w.Bob))(t)
	point("second", first)
	second := must(w.Repo.Commit("second", map[string]string{"README.md": "Changed.\n"}, w.Bob))(t)
	w.Forge.Advance(30 * time.Hour)
	w.start()
	w.awaitStatus(start, "chant/apply", "success", "nothing to apply")

	w.approved(must(w.Repo.OpenPullRequest(w.Bob, "first", "main", "First"))(t))
	must(w.Repo.OpenPullRequest(w.Bob, "second", "main", "Second"))(t)
	point("main", first)
	point("main", second)
	for _, head := range []string{first, second} {
		w.green(head)
		w.await("the apply of "+head, func() bool { return w.applied("prod") == head })
	}
	w.holds("app", "two")
}
