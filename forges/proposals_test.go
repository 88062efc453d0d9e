package forges_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
	"github.com/chant-bot/chant/forges/gitlab"
)

// proposing is a fake forge with a repository, and the adapter for it.
type proposing struct {
	*forgetest.Forge
	forges.Proposer

	repo *forgetest.Repo
	key  engine.Repo
}

func newProposing(t *testing.T, at engine.Instance, start func(forgetest.Options) (*forgetest.Forge, error)) proposing {
	t.Helper()
	f := forgetest.Must(start(forgetest.Options{Dir: t.TempDir()}))
	hooks := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hooks.Close)
	t.Cleanup(func() { _ = f.Close() })
	f.Deliver(hooks.URL, "secret")
	w := proposing{Forge: f, repo: forgetest.Must(f.CreateRepo("acme", "infra"))}
	w.key = engine.Repo{Instance: at, ID: w.repo.ID, Owner: "acme", Name: "infra"}
	bot := f.User("chant")
	w.repo.SetPermission(bot, "admin")
	forgetest.Must(w.repo.Commit("main", map[string]string{"README.md": "text"}, bot))
	forgetest.Must(w.repo.Commit("chant/configure", map[string]string{"a.tf": "a"}, bot))
	switch at.Kind {
	case engine.GitHub:
		app := forgetest.Must(f.CreateApp(forgetest.AppOptions{Slug: "chant"}))
		forgetest.Must(app.Install("acme"))
		all := forgetest.Must(github.New(github.Config{Instance: at, APIURL: f.APIURL(), AppID: app.ID, PrivateKey: app.PrivateKeyPEM()}))
		w.Proposer = forgetest.Must(all.For(t.Context(), w.key))
	case engine.GitLab:
		w.Proposer = forgetest.Must(gitlab.New(gitlab.Config{Instance: at, APIURL: f.APIURL(), Token: f.Token(bot)}))
	default:
		w.Proposer = forgetest.Must(forgejo.New(forgejo.Config{Instance: at, APIURL: f.APIURL(), Token: f.Token(bot)}))
	}
	return w
}

func TestProposals(t *testing.T) {
	t.Parallel()
	for at, start := range map[engine.Instance]func(forgetest.Options) (*forgetest.Forge, error){
		{Kind: engine.GitHub, Host: "github.test"}:   forgetest.NewGitHub,
		{Kind: engine.GitLab, Host: "gitlab.test"}:   forgetest.NewGitLab,
		{Kind: engine.Forgejo, Host: "forgejo.test"}: forgetest.NewForgejo,
	} {
		t.Run(at.Host, func(t *testing.T) {
			t.Parallel()
			w := newProposing(t, at, start)
			p := forges.Proposal{Branch: "chant/configure", Base: "main", Title: "Configure", Body: "The description"}
			w.opens(t, p)
			w.lists(t, p)
		})
	}
}

func (w proposing) opens(t *testing.T, p forges.Proposal) {
	t.Helper()
	got := forgetest.Must(w.OpenChange(t.Context(), w.key, p))
	pull := forgetest.Must(w.repo.Pull(got.Number))
	if got.Head != pull.Head() || got.BaseBranch != p.Base || pull.Title() != p.Title || pull.Body() != p.Body {
		t.Fatalf("%+v, with the body %q", got, pull.Body())
	}
	if _, err := w.OpenChange(t.Context(), w.key, p); !errors.As(err, new(*forges.Rejected)) {
		t.Fatalf("a second pull request: %v", err)
	}
	if err := w.Quiesce(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(w.Deliveries(), func(d forgetest.Delivery) bool { return strings.Contains(string(d.Body), p.Body) }) {
		t.Fatal("no webhook has the description")
	}
}

func (w proposing) lists(t *testing.T, p forges.Proposal) {
	t.Helper()
	alice := w.User("alice")
	w.repo.SetPermission(alice, "write")
	fork := forgetest.Must(w.repo.Fork(alice))
	forgetest.Must(fork.Commit(p.Branch, map[string]string{"b.tf": "b"}, alice))
	forgetest.Must(w.repo.OpenFromFork(alice, fork, p.Branch, "main", "From a fork"))
	fork.Rename("copy")
	fork.Transfer("acme")
	forgetest.Must(w.repo.Commit("other", map[string]string{"c.tf": "c"}, alice))
	forgetest.Must(w.repo.OpenPullRequest(alice, "other", "main", "From another branch"))
	if err := w.repo.DeleteBranch(p.Branch, alice); err != nil {
		t.Fatal(err)
	}
	expect := func(want ...string) {
		var got []string
		for _, c := range forgetest.Must(w.ChangesFrom(t.Context(), w.key, p.Branch)) {
			got = append(got, fmt.Sprint(c.Number, " ", c.State))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	expect("1 closed")
	forgetest.Must(w.repo.Commit(p.Branch, map[string]string{"d.tf": "d"}, alice))
	forgetest.Must(w.OpenChange(t.Context(), w.key, p))
	expect("4 open", "1 closed")
}
