package github_test

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestCommitAuthorsIncludeCommitterAndCoAuthors(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	author := forgetest.Person{Name: "alice", Email: "private@example.com"}
	w.alice.AddEmail(author.Email)
	carol := w.User("carol")
	message := "Change\n\nCo-authored-by: N <nobody@example.com>\n\nCo-authored-by: C <" + carol.Person().Email + ">"
	w.RenameUser(carol, "caroline")
	sha := must(w.repo.CommitAs("main", map[string]string{"x": "x"}, w.alice, author, w.bob.Person(), message))(t)
	got := must(w.forge.CommitAuthors(t.Context(), w.key, sha))(t)
	if !slices.Equal(got.Logins, []string{"alice", "bob", "caroline"}) || !slices.Equal(got.Unresolved, []string{"nobody@example.com"}) {
		t.Fatalf("%+v", got)
	}
}
