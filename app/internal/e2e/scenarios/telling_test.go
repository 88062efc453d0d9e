package scenarios_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/app/internal/notify"
	"github.com/chant-bot/chant/forges/forgetest"
)

// told waits until the comments that mention people about an apply are exactly these.
func (w *world) told(p *forgetest.Pull, want ...string) {
	w.t.Helper()
	w.await(fmt.Sprintf("#%d to be told %q", p.Number, want), func() bool {
		var got []string
		for _, c := range w.repo.Comments(p.Number) {
			if marker, text, _ := strings.Cut(c.Body, "\n"); strings.HasPrefix(marker, "<!-- chant-stopped:") || strings.HasPrefix(marker, "<!-- chant-call:green") {
				got = append(got, text)
			}
		}
		return slices.EqualFunc(got, want, strings.HasPrefix)
	})
}

// receiver has the server notify a webhook that fails once, and a Slack that never answers.
func receiver(w *world) (received func() []string) {
	var mu sync.Mutex
	var events []string
	var tried bool
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		var e notify.Event
		if body, err := io.ReadAll(r.Body); err != nil || r.URL.Path == "/slack" || json.Unmarshal(body, &e) != nil {
			select {
			case <-r.Context().Done():
			case <-w.t.Context().Done():
			}
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if !tried {
			tried = true
			out.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		events = append(events, fmt.Sprint(e.Type, e.Roots, e.PullRequests))
	}))
	w.t.Cleanup(server.Close)
	w.settings = fmt.Sprintf(`notifications: {slackUrl: %q, webhookUrl: %q, webhookSecret: "0123456789abcdef"}`, server.URL+"/slack", server.URL)
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Sorted(slices.Values(events))
	}
}

func TestPeopleAreToldOnce(t *testing.T) {
	t.Parallel()
	const waits, failed = "@alice: the apply of `a` for `prod` waits for an approval", "@bob: the apply of `a` for `prod` failed"
	for host, start := range hosts {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, host, []string{`"prod"`})
			alice := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":alice"
			declared := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"prod"`, `"prod", "approvers": ["`+alice+`"]`, 1)
			forgetest.Must(w.repo.Commit("main", map[string]string{"chant.workspace.json": declared}, w.forge.User("alice")))
			received := receiver(w)
			w.react = start(w)

			p, other := w.propose("a", "second"), w.propose("b", "second")
			w.line(p, "prod", "pr-1")
			w.line(other, "prod", "pr-2")
			repair := w.failApplies("a")
			w.merge(p)
			w.line(p, "prod", "green-")
			w.told(p, waits)

			readme := w.open(w.forge.User("bob"), "readme", map[string]string{"README.md": "text"})
			w.merge(readme)
			line := w.line(p, "prod", "green-"+forgetest.Must(w.repo.Head("main"))[:7])
			w.say(p, remark{"alice", line, counted("")})
			w.told(p, waits, failed)
			w.told(readme)

			repair()
			w.say(p, remark{"alice", "chant apply", applyAgain[host]})
			w.status(p, "chant/apply", "success", "applied")
			w.told(p, waits, failed)
			if want := []string{"applied[a] [1]", "failed[a] [1]", "waiting[a] [1]"}; host == "server" {
				w.await(fmt.Sprint("the events ", want), func() bool { return slices.Equal(received(), want) })
			}
		})
	}
}
