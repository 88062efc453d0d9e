package git

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestARejectionHasTheRemotesTextWithoutSecrets(t *testing.T) {
	t.Parallel()
	const token = "0123456789abcdef0123"
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	gittest.Hook(t, remote, "pre-receive", `printf '\033[31mno tags\033[0m\n\nsee https://u:pw@example.com `+token+`\n' >&2; exit 1`)
	c := openClone(t, remote)
	c.cmd.auth.Header = func(context.Context) (string, error) {
		return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("bot:"+token)), nil
	}
	// This remote accepts no push options, so the push is repeated without one.
	err := c.PushTag(t.Context(), "ci/green/"+sha, sha, "green", time.Unix(1, 0), "ci.skip")
	if got, ok := Forbidden(err); !ok || got.Remote != "no tags\nsee https://***@example.com ***" {
		t.Errorf("got %v", err)
	}
}

func TestAPushWithoutPermissionIsRejected(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "You may not push.", http.StatusForbidden)
	}))
	defer server.Close()
	remote := gittest.Bare(t)
	sha := write(t, remote, "main", "a", "1")
	c := openClone(t, remote)
	if err := c.MoveRemote(t.Context(), server.URL); err != nil {
		t.Fatal(err)
	}
	err := c.PushRef(t.Context(), sha, "refs/heads/x", "")
	if got, ok := Forbidden(err); !ok || got.Remote != "You may not push." {
		t.Errorf("got %v", err)
	}
}

func TestARefInTheWayIsNotALostRace(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	sha := write(t, remote, "chant", "a", "1")
	err := openClone(t, remote).PushRef(t.Context(), sha, "refs/heads/chant/lifecycle", "")
	if got, ok := Forbidden(err); !ok || !strings.Contains(got.Remote, "'refs/heads/chant' exists") {
		t.Errorf("got %v", err)
	}
}
