package github_test

import (
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/github"
)

func TestAVerifiedNameIsDroppedWhenAnotherRepositoryTakesIt(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	p := w.pull(t, "topic")
	connection := func() forges.Forge {
		all := connect(t, github.Config{Instance: instance, APIURL: w.APIURL(), AppID: w.app.ID, PrivateKey: w.app.PrivateKeyPEM(), Now: w.Now})
		forge := must(all.For(ctx, w.key))(t)
		must(forge.Change(ctx, w.key, p.Number))(t)
		return forge
	}
	lister, reader, writer, late := connection(), connection(), connection(), connection()
	w.repo.Rename("platform")
	other := w
	other.repo = must(w.CreateRepo("acme", "infra"))(t)
	if got := must(lister.OpenChanges(ctx, w.key))(t); len(got) != 1 {
		t.Errorf("listed %+v", got)
	}
	must(other.repo.Commit("main", map[string]string{"z": "z"}, w.alice))(t)
	other.pull(t, "other")
	if got := must(reader.Change(ctx, w.key, p.Number))(t); got.Head != p.Head() {
		t.Errorf("read %+v", got)
	}
	w.Advance(6 * time.Second)
	must(writer.CreateNote(ctx, w.key, p.Number, "hello"))(t)
	if len(w.repo.Comments(p.Number)) != 1 || len(other.repo.Comments(p.Number)) != 0 {
		t.Error("the note is on the wrong repository")
	}
	w.repo.Transfer("globex")
	if _, err := late.Permission(ctx, w.key, "alice"); !errors.Is(err, forges.ErrNotFound) {
		t.Errorf("permission in a repository that left the installation: %v", err)
	}
}

func TestEveryGraphQLLimitIsARateLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := must(w.As(w.bob).Comment(w.pull(t, "topic"), "chant help"))(t)
	for _, errorType := range []string{"RATE_LIMITED", "RATE_LIMIT", ""} {
		w.Faults.GraphQLLimit(errorType, "", 1)
		_, err := w.forge.Comment(t.Context(), w.key, engine.CommentRef{Kind: engine.IssueComment, ID: c.ID})
		if _, ok := errors.AsType[*forges.RateLimited](err); !ok {
			t.Errorf("type %q: %v", errorType, err)
		}
	}
}
