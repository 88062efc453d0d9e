package github_test

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
)

func TestOwnCheckRunDoesNotCountForGreen(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	head := w.pull(t, "topic").Head()
	must(w.repo.SetCheck(head, "unit", "completed", "success"))(t)
	if err := w.forge.(forges.CheckWriter).CreateCheck(t.Context(), w.key, head, forges.Check{Failed: true, Title: "a", Summary: "b"}); err != nil {
		t.Fatal(err)
	}
	if runs := must(w.forge.CheckRuns(t.Context(), w.key, head))(t); len(runs) != 1 || runs[0].Name != "unit" {
		t.Errorf("got %+v", runs)
	}
}

func TestWritingChecksIsOptional(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(o *forgetest.AppOptions) {
		o.Permissions = forgetest.DefaultPermissions()
		o.Permissions["checks"] = "read"
	})
	if missing := must(w.forge.MissingAccess(t.Context(), w.key))(t); len(missing) != 1 || !missing[0].Optional {
		t.Errorf("missing %+v", missing)
	}
	now := time.Now()
	config := github.Config{Instance: instance, APIURL: w.APIURL(), AppID: w.app.ID, PrivateKey: w.app.PrivateKeyPEM(), Now: func() time.Time { return now }}
	writer := connect(t, config).Installation(w.in.ID).(forges.CheckWriter)
	expect := func(when string, want bool) {
		t.Helper()
		if got := must(writer.CanWriteChecks(t.Context()))(t); got != want {
			t.Errorf("%s: can write is %t", when, got)
		}
	}
	expect("with read", false)
	w.in.SetPermissions(forgetest.DefaultPermissions())
	expect("while cached", false)
	now = now.Add(24 * time.Hour)
	expect("a day after the grant", true)

	w.Faults.Fail(forgetest.Match{Path: "/check-runs"}, 403, 1)
	if err := writer.CreateCheck(t.Context(), w.key, w.pull(t, "topic").Head(), forges.Check{Title: "a", Summary: "b"}); err == nil {
		t.Error("no error for a 403")
	}
	expect("after a 403", false)
	now = now.Add(time.Hour)
	expect("an hour later", true)

	writer = connect(t, github.Config{Instance: instance, APIURL: w.APIURL(), Token: w.Token(w.alice)}).Installation(0).(forges.CheckWriter)
	expect("with a personal token", false)
}
