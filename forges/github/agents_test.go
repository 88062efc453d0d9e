package github_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/github"
)

func TestTheRequesterStartedCopilotsFirstSession(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	rest := httputil.NewSingleHostReverseProxy(must(url.Parse(w.URL()))(t))
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/issues/1/timeline"):
			fmt.Fprint(out, `[{"event": "committed"}, {"event": "assigned", "actor": {"login": "Copilot"}},
				{"event": "copilot_work_started", "actor": {"login": "alice"}}, {"event": "copilot_work_started", "actor": {"login": "bob"}}]`)
		case strings.HasSuffix(r.URL.Path, "/issues/2/timeline"):
			fmt.Fprint(out, `[{"event": "copilot_work_started", "actor": null}]`)
		case strings.HasSuffix(r.URL.Path, "/timeline"):
			out.WriteHeader(http.StatusForbidden)
		default:
			rest.ServeHTTP(out, r)
		}
	}))
	t.Cleanup(server.Close)
	all := connect(t, github.Config{Instance: instance, APIURL: strings.Replace(w.APIURL(), w.URL(), server.URL, 1), AppID: w.app.ID, PrivateKey: w.app.PrivateKeyPEM()})
	agents := must(all.For(t.Context(), w.key))(t).(forges.CodingAgents)
	for _, tt := range []struct {
		number       int
		author, want string
		fails        bool
	}{{1, "Copilot", "alice", false}, {1, "carol", "", false}, {2, "Copilot", "", false}, {3, "Copilot", "", true}} {
		got, err := agents.Requester(t.Context(), w.key, engine.Change{Number: tt.number, Author: engine.Actor{Login: tt.author}})
		if got != tt.want || (err != nil) != tt.fails {
			t.Errorf("%+v: got %q, %v", tt, got, err)
		}
	}
}
