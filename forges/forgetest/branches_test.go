package forgetest

import (
	"strings"
	"testing"
)

func TestPullRequestsFollowARenamedBranch(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.pull(t, "topic")
	quiet(t, w.Forge)
	w.box.clear()
	if err := w.repo.RenameBranch("main", "trunk", w.alice); err != nil {
		t.Fatal(err)
	}
	quiet(t, w.Forge)
	if got := strings.Join(w.box.events(), ","); got != "repository edited,pull_request edited,push,create,push,delete" {
		t.Errorf("events %q", got)
	}
	if _, _, repo := w.ask(t, w.Token(w.alice), "GET", "repos/acme/infra", nil); repo["default_branch"] != "trunk" {
		t.Errorf("the default branch is %v", repo["default_branch"])
	}
	if merged := Must(p.Merge("squash", w.bob)); Must(w.repo.Head("trunk")) != merged {
		t.Error("the merge did not reach trunk")
	}
	if _, err := w.repo.Head("main"); err == nil {
		t.Error("main still exists")
	}
}
