//go:build e2e || soak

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

	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/forges/forgetest"
)

// These precede the text of a comment that has ended.
const (
	foldedOriginal = "\n\n<details><summary>Original comment</summary>\n\n"
	sinceReplaced  = string(alerts.Replaced) + foldedOriginal
	sinceApplied   = string(alerts.Applied) + foldedOriginal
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
	const waits, failed = "@alice: the apply of `a` for `prod` waits for an approval", "@bob: the apply of `a` for `prod` failed"
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod"`})
		alice := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":alice"
		declared := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"prod"`, `"prod", "approvers": ["`+alice+`"]`, 1)
		forgetest.Must(w.repo.Commit("main", map[string]string{"chant.workspace.json": declared}, w.forge.User("alice")))
		received := receiver(w)
		w.react = hosts[host](w)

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
		w.told(p, sinceReplaced+waits, failed)
		w.told(readme)

		repair()
		w.say(p, remark{"alice", "chant apply", counted("Resuming")})
		w.status(p, "chant/apply", "success", "applied")
		w.told(p, sinceReplaced+waits, sinceApplied+failed)
		if want := []string{"applied[a] [1]", "failed[a] [1]", "waiting[a] [1]"}; host == "server" {
			w.watch.Busy = true // Slack never answers
			w.await(fmt.Sprint("the events ", want), func() bool { return slices.Equal(received(), want) })
		}
	})
}

func TestNotesByRoot(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root"`})
		w.react = hosts[host](w)
		forgetest.Must(w.repo.Commit("main", map[string]string{"README.md": "text"}, w.forge.User("alice")))
		w.await("the first apply", func() bool {
			return host != "server" || w.repo.Status(forgetest.Must(w.repo.Head("main")), "chant/apply").State == "success"
		})
		a, b := w.propose("a", "second"), w.propose("b", "second")
		w.line(a, "prod", "pr-1")
		w.line(b, "prod", "pr-2")
		w.merge(a, b)
		w.lacks(w.noted(a, "prod", "- `a` is not covered: "), "--approver", "run the apply again", "`b`")
		open := w.propose("a", "third")
		w.noted(open, "prod", "**Blocked:** `a` waits for an approval. Unless")

		line := w.line(a, "prod", "green-")
		repair := w.failApplies("a")
		w.say(a, remark{"alice", line, counted("")})
		w.told(a, sinceReplaced+"@bob: the apply of `a` for `prod` waits", "@bob: the apply of `a` for `prod` failed")
		w.noted(open, "prod", "**Blocked:** `a` failed to apply. Unless")
		w.noted(b, "prod", "To approve `b`, comment")
		w.told(b, "@bob: the apply of `b` for `prod` waits")

		repair()
		w.say(a, remark{"alice", "chant apply", counted("Resuming")})
		w.await("the open pull request to be free", func() bool { return !strings.Contains(w.noted(open, "prod", "chant plan"), "**Blocked:**") })
	})
}

func TestComparisonWithTheEarlierEnvironment(t *testing.T) {
	onHosts(t, "poller", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"dev", "gate": "dev-apply"`, `"prod", "after": "dev"`})
		w.react = hosts[host](w)
		w.noted(w.propose("a", "second"), "prod", "**The same resource changes as in `dev`**")
	})
}

func TestARevokedOwnerIsMissingAgain(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod"`}, func(_ *world, files map[string]string) {
			files["chant.workspace.json"] = strings.Replace(files["chant.workspace.json"], `"envs"`, `"owners": [{"name": "teams", "codeowners": "CODEOWNERS"}], "envs"`, 1)
			files["CODEOWNERS"] = "/roots/a/ @alice\n/roots/b/ @robot-admin\n"
		})
		w.react = hosts[host](w)
		p := w.proposeBoth()
		approveAndRevoke := func(op string) {
			const missing = "**Missing** for `a`"
			w.say(p, remark{"alice", w.line(p, "prod", op), counted("")})
			w.await("only the other owner to be missing", func() bool { return !strings.Contains(w.noted(p, "prod", "**Missing** for `b`"), missing) })
			w.say(p, remark{"alice", "chant revoke", counted("")})
			w.noted(p, "prod", missing)
		}
		approveAndRevoke("pr-1")
		if host == "server" { // only the server still has the plan of a waiting apply
			w.merge(p)
			approveAndRevoke("green-")
		}
	})
}
