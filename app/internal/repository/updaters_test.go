package repository

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges"
)

func TestUpdatingABranchMakesNoAuthor(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	commit := func(branch, from, who, file, text string, merge ...string) string {
		by := who + " <" + who + "@example.com>"
		return gittest.Write(t, remote, gittest.Commit{Branch: branch, From: from, Merge: merge, Author: by, Committer: by, Files: map[string][]byte{file: []byte(text)}})
	}
	root := commit("main", "", "alice", "a", "1")
	base, head := commit("main", root, "alice", "a", "2"), commit("change", root, "bob", "b", "1")
	update := commit("update", head, "carol", "a", "2", base)
	var all forges.Authors
	for _, who := range []string{"bob", "carol"} {
		all.Add(who+"@example.com", who)
	}
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), remote, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	client := &Client{Clone: clone}
	for name, tt := range map[string]struct{ head, want string }{
		"a clean merge":        {update, "bob"},
		"a merge with an edit": {commit("edit", head, "carol", "a", "3", base), "bob carol"},
		"a commit as well":     {commit("more", update, "carol", "c", "1"), "bob carol"},
		"another branch":       {commit("mixed", head, "carol", "d", "1", commit("other", root, "bob", "d", "1")), "bob carol"},
	} {
		if err := client.Clone.Fetch(t.Context(), "+refs/heads/*:refs/heads/*"); err != nil {
			t.Fatal(err)
		}
		commits, err := client.Clone.Commits(t.Context(), base, tt.head)
		if err != nil {
			t.Fatal(err)
		}
		got, err := client.withoutUpdaters(t.Context(), all, commits, base)
		if logins := strings.Join(got.Logins, " "); err != nil || logins != tt.want {
			t.Errorf("%s: got %q, %v; want %q", name, logins, err, tt.want)
		}
	}
}
