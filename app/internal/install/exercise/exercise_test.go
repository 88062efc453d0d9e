package exercise

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestOnlyAFailedStatusEndsAWait(t *testing.T) {
	t.Parallel()
	for state, ends := range map[forges.StatusState]bool{"": false, forges.StatusPending: false, forges.StatusError: false, forges.StatusFailure: true} {
		got := new(run).unfinished(forges.Status{Context: "chant/apply", State: state})
		if ended := got.status != ""; ended != ends {
			t.Errorf("%q: got %+v", state, got)
		}
	}
}

func TestOnlyAScratchRepositoryIsExercised(t *testing.T) {
	t.Parallel()
	for want, edit := range map[string]func(*contents){
		"":                                  func(*contents) {},
		"the server has credentials for it": func(c *contents) { c.credentials = true },
		"it contains .github/":              func(c *contents) { c.files[".github/"] = nil },
		"it contains exercise/db.tf":        func(c *contents) { c.files["exercise/db.tf"] = nil },
		"it has the branch production":      func(c *contents) { c.branches = append(c.branches, "production") },
		"it has a ledger":                   func(c *contents) { clear(c.files) },
		"its chant.workspace.json is not":   func(c *contents) { c.files[workspaceFile] = []byte(`{"name": "infra"}`) },
		"its exercise/main.tf is not":       func(c *contents) { c.files[rootFile] = append(c.files[rootFile], `module "db" {}`...) },
	} {
		c := contents{login: "chant[bot]", defaultBranch: "main", branches: []string{"main", "chant/lifecycle", "chant/exercise-killed"}, files: rootFiles("abc234")}
		maps.Copy(c.files, declarationFiles("chant[bot]", "main"))
		c.files["README.md"] = nil
		edit(&c)
		if got := c.refusal(); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestHowAWaitEnds(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		firstErr   error
		then, want result
	}{
		"after an outage":      {errors.New("502"), passed("done"), passed("done")},
		"at the deadline":      {nil, pending("running"), failed("waited 1m0s for the plan: running").fixBy("the likely cause")},
		"with a failure":       {nil, failed("broken").fixBy("its own"), failed("broken").fixBy("its own")},
		"without a permission": {&forges.Forbidden{Call: "reading"}, passed("done"), failed("reading: forbidden").fixBy("run `chant doctor`, which checks chant's permissions")},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			s := step{waitsFor: "the plan", fix: "the likely cause", do: func(context.Context) (result, error) {
				calls++
				if calls == 1 {
					return pending("queued"), tt.firstErr
				}
				return tt.then, nil
			}}
			if got := s.run(t.Context(), time.Minute, func(string) {}); got != tt.want || calls > 40 {
				t.Errorf("%s: %+v after %d calls", name, got, calls)
			}
		})
	}
}

func TestRecordedResponsesHaveNoNamesOrSecrets(t *testing.T) {
	t.Parallel()
	const body = ` {"token": "secret", "state": "open", "body": "secret.state: \"open", "id": 7, "head": {"repo": null}, "by": [ {"login": "alice", "bot": false} ]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
	defer server.Close()
	r := &Recorder{Next: server.Client().Transport}
	resp, err := r.RoundTrip(forgetest.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/repos/acme/infra/pulls/7?token=secret", nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got := string(forgetest.Must(io.ReadAll(resp.Body))); got != body {
		t.Errorf("the caller read %q", got)
	}
	want := []Response{{"GET /repos/NAME/pulls/ID 200", []string{
		".body: string", ".by[]", ".by[].bot: false", ".by[].login: string", ".head.repo: null", ".id: number", `.state: "open"`, ".token: string",
	}}}
	if diff := cmp.Diff(want, r.Responses()); diff != "" {
		t.Error(diff)
	}
}
