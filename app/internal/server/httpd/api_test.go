package httpd

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/subpath"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

const apiURL = "https://example.com/chant"

var apiLists = []string{"/repositories", "/roots", "/runs", "/gates", "/drift"}

// apiSite serves the API under a path. It seeds repositories on its first forge.
type apiSite struct {
	*site

	forge *tokenForge
	all   []*tokenForge
	doc   *document
	log   bytes.Buffer
}

func newAPISite(t *testing.T, signIn bool, kinds ...engine.ForgeKind) *apiSite {
	t.Helper()
	s := &apiSite{site: newSite(t, kinds[0])}
	var connections []config.Connection
	for _, kind := range kinds {
		f := newTokenForge(t, kind)
		c := config.Connection{Forge: &config.Forge{WebURL: f.url}, Instance: engine.Instance{Kind: kind, Host: f.host()}}
		if signIn {
			c.ClientID = "id"
		}
		s.all = append(s.all, f)
		connections = append(connections, c)
	}
	if !signIn {
		s.server.SignIn = nil
		s.server.Permissions = nil
	}
	s.forge = s.all[0]
	s.instance = connections[0].Instance
	s.server.Log = slog.New(slog.NewTextHandler(&s.log, nil))
	s.server.API = &api.Options{ExternalURL: apiURL, Tokens: signin.NewTokens(connections, func() time.Time { return s.now })}
	s.doc = parseDocument(t, s.send(http.MethodGet, "", "/openapi.yaml").Body.String())
	return s
}

func (s *apiSite) send(method, authorization, path string) *httptest.ResponseRecorder {
	req := httptest.NewRequestWithContext(s.t.Context(), method, "http://localhost/chant"+api.Prefix+path, http.NoBody)
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	rec := httptest.NewRecorder()
	subpath.Handler(apiURL, s.server.Handler()).ServeHTTP(rec, req)
	return rec
}

var runRoute = regexp.MustCompile(`^/(runs|pulls)/.*`)

// call checks every response against the document.
func (s *apiSite) call(token, path string) response {
	s.t.Helper()
	if token != "" {
		token = "Bearer " + token
	}
	rec := s.send(http.MethodGet, token, path)
	route, _, _ := strings.Cut(path, "?")
	err := s.doc.validate(runRoute.ReplaceAllString(route, "/$1/{id}"), rec.Code, rec.Body.String())
	if h := rec.Header(); err != nil || h.Get("Content-Type") != "application/json" || h.Get("Cache-Control") != "no-store" {
		s.t.Errorf("%s: status %d, %v: %v\n%s", path, rec.Code, h, err, rec.Body)
	}
	return response{rec.Code, rec.Body.String(), path}
}

func decode[T any](t *testing.T, r response) (value T) {
	t.Helper()
	r.want(t, http.StatusOK, "")
	must(t, json.Unmarshal([]byte(r.body), &value))
	return value
}

// newEstate has two repositories, with runs in turn. Alice reads "mine", whose runs are 1, 3 and 5.
func newEstate(t *testing.T, kind engine.ForgeKind) (s *apiSite, mine engine.Repo) {
	t.Helper()
	s = newAPISite(t, false, kind)
	mine = s.seed(1, "mine", report.Failed)
	hidden := s.seed(2, "hidden", report.Planned)
	for _, env := range []string{"prod", "dev"} {
		s.waitingRun(mine, env, 2, nil)
		s.waitingRun(hidden, env, 2, nil)
	}
	s.waitingRepair(mine, time.Now())
	s.declare(map[string]record.Stop{"net": {Cause: record.Failed}}, "dns", "net", "app net")
	s.forge.issue("alice", forgeToken{reads: []int64{1}})
	return s, mine
}

func TestTheAPIShowsWhatThePagesShow(t *testing.T) {
	t.Parallel()
	s, mine := newEstate(t, engine.GitHub)
	s.call("alice", "/repositories").want(t, http.StatusOK, fmt.Sprintf(`{"items":[{"id":%q,"forge":%q,"name":"acme/mine"}]}`, mine.Key(), s.forge.host()))

	roots := decode[api.Roots](t, s.call("alice", "/roots")).Items
	if len(roots) != 3 || !slices.Equal(roots[0].Needs, []string{"net"}) || roots[1].Drift != "drifted" ||
		roots[2].Status != "failed" || roots[2].RunURL != apiURL+"/runs/3" || roots[2].Pending[0].Pull.Title != "Change number 2" {
		t.Errorf("roots: %+v", roots)
	}
	runs := decode[api.Page[api.Run]](t, s.call("alice", "/runs")).Items
	if len(runs) != 3 || runs[0].ID != 5 || runs[0].Status != "waiting" || runs[2].Status != "failed" || runs[2].EndedAt.IsZero() {
		t.Errorf("runs: %+v", runs)
	}
	if run := decode[api.RunDetail](t, s.call(operatorToken, "/runs/2")); run.Status != "running" || !run.EndedAt.IsZero() {
		t.Errorf("a running run: %+v", run)
	}
	var gates []string
	for _, g := range decode[api.Page[api.Gate]](t, s.call("alice", "/gates?env=prod")).Items {
		gates = append(gates, fmt.Sprintf("%s %d %t", g.Kind, g.RunID, strings.HasPrefix(g.Approve, "chant approve")))
	}
	if want := []string{"pull 0 true", "repair 0 true", "run 3 true"}; !slices.Equal(gates, want) {
		t.Errorf("gates: %q, want %q", gates, want)
	}
	s.call("alice", "/drift?env=dev").want(t, http.StatusOK, `"drifted":["dns"],"inSync":["cdn"]}]}`)
	for _, path := range apiLists[1:] {
		s.call("alice", path+"?env=none").want(t, http.StatusOK, `"items":[]`)
	}

	s.waitingRun(mine, "prod", 3, nil)
	if runs := decode[api.Page[api.Run]](t, s.call("alice", "/runs?status=superseded")).Items; len(runs) != 1 || runs[0].ID != 3 {
		t.Errorf("superseded runs: %+v", runs)
	}
	s.call("alice", "/runs/3").want(t, http.StatusOK, `"status":"superseded"`)
}

func TestTheAPIRedactsAsThePagesDo(t *testing.T) {
	t.Parallel()
	const secret = "correct-horse-9"
	s := newAPISite(t, false, engine.GitHub)
	s.waitingRun(s.seed(1, "mine", report.Failed), "prod", 2, func(a *applying.Apply) {
		a.Report.Message = "cannot reach https://bot:" + secret + "@example.com"
		a.Report.Members = []report.Member{{Member: "net", Status: report.MemberFailed, Counts: report.Counts{Delete: 2}, Error: "password = " + secret}}
	})
	got := s.call(operatorToken, "/runs/2")
	got.lacks(t, secret)
	if run := decode[api.RunDetail](t, got); len(run.Results) != 1 || run.Results[0].Changes.Delete != 2 || run.Results[0].Error == "" || run.Message == "" {
		t.Errorf("run: %s", got.body)
	}
}

func TestPagesOfOneItemAddUpToTheList(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	type page struct {
		Items      []json.RawMessage `json:"items"`
		NextCursor string            `json:"nextCursor"`
	}
	for _, token := range []string{"alice", operatorToken} {
		for _, path := range apiLists {
			whole := decode[page](t, s.call(token, path))
			cursor := ""
			for i, want := range whole.Items {
				got := decode[page](t, s.call(token, path+"?limit=1"+cursor))
				if len(got.Items) != 1 || !bytes.Equal(got.Items[0], want) || (got.NextCursor == "") != (i == len(whole.Items)-1) {
					t.Fatalf("page %d of %s: %s, want %s", i, path, got, want)
				}
				cursor = "&cursor=" + got.NextCursor
			}
			if len(whole.Items) == 0 || whole.NextCursor != "" {
				t.Errorf("%s: %s", path, whole)
			}
		}
	}
}

func TestOtherRepositoriesChangeNoResponse(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	read := func() (all []response) {
		for _, path := range apiLists {
			all = append(all, s.call("alice", path), s.call("alice", path+"?limit=2"))
		}
		return all
	}
	before := read()
	busy := s.seed(3, "busy", report.Failed)
	must(t, s.db.InTx(t.Context(), func(tx *sql.Tx) (err error) {
		for i := range mostTargets + 1 { // more than a page reads
			a := &applying.Apply{Report: report.Report{Status: report.Applied}}
			err = errors.Join(err, s.server.Facts.NewJournal(busy, fmt.Sprint("env", i), "").SaveTx(t.Context(), tx, a))
		}
		return err
	}))
	for i, got := range read() {
		if got != before[i] {
			t.Errorf("%s was %s and is %s", got.path, before[i].body, got.body)
		}
	}
}

func TestRootsThatCannotBeReadAreNotLeftOutSilently(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	failure := errors.New("status 502")
	s.server.Roots.Open = func(context.Context, string) (*repository.Client, error) { return nil, failure }
	s.call("alice", "/roots").want(t, http.StatusServiceUnavailable, "cannot read the roots of acme/mine")
	failure = forges.ErrNotFound
	s.call("alice", "/roots").want(t, http.StatusOK, `"name":"acme/mine"},"message":"Cannot read the repository.`)
	failure = store.ErrNotFound // no longer served
	s.call("alice", "/roots").want(t, http.StatusOK, `{"items":[],"problems":[]}`)
}

func TestABadRequestNamesItsParameter(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	ofRuns := decode[api.Page[api.Run]](t, s.call("alice", "/runs?limit=1")).NextCursor
	for path, name := range map[string]string{
		"/runs?limit=0": "limit", "/runs?limit=201": "limit", "/runs?limit=x": "limit", "/runs?limit=1&limit=2": "limit",
		"/runs?status=green": "status", "/gates?status=waiting": "status", "/runs?env=": "env", "/runs?env=%zz": "env", "/runs?env=a;b": "env",
		"/runs?repository=mine": "repository", "/runs?forge=other.example.com": "forge", "/runs?access_token=alice": "access_token",
		"/runs?cursor=!": "cursor", "/runs?cursor=MTI": "cursor", "/roots?cursor=" + ofRuns: "cursor", "/runs/x": "id", "/runs/0": "id",
	} {
		got := s.call("alice", path)
		got.want(t, http.StatusBadRequest, `"parameter":"`+name+`"`)
		if strings.Contains(got.body, "alice") {
			t.Errorf("%s repeats the token: %s", path, got.body)
		}
	}
}

func TestOtherRoutesAndMethods(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	for _, c := range []struct {
		method, path string
		status       int
		text         string
	}{
		{http.MethodGet, "/plans", http.StatusNotFound, `"code":"not-found"`},
		{http.MethodDelete, "/runs/1", http.StatusMethodNotAllowed, `"code":"method-not-allowed"`},
		{http.MethodPost, "/reports", http.StatusUnauthorized, "send reports.token"},
	} {
		rec := s.send(c.method, "Bearer "+operatorToken, c.path)
		response{rec.Code, rec.Body.String(), c.path}.want(t, c.status, c.text)
	}
}
