package httpd

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// seed stores one of everything for a repository. Each has the name in it, and the ID id.
func (s *site) seed(id int64, name string, status report.Status) engine.Repo {
	t, ctx, f := s.t, s.t.Context(), s.server.Facts
	repo := engine.Repo{Instance: s.instance, ID: id, Owner: "acme", Name: name}
	head := strings.Repeat("a", 40)
	doc, err := changeset.Compose(nil, "")
	must(t, err)
	a := &applying.Apply{Pass: applying.Pass{Set: &planning.PlanSet{Document: doc}}, Report: report.Report{
		Stage: report.Apply, Env: "prod", Status: status, Head: head, Selection: graph.Selection{Waves: [][]string{{name}}},
	}}
	a.State, err = run.New(run.Config{Commit: head, Env: "prod", Waves: [][]string{{name}}, Units: []run.Unit{{Member: name, Component: name, Phase: "deploy", Step: "terraform-apply"}}})
	must(t, errors.Join(err, a.State.Start(name)))
	if status != report.Planned {
		must(t, a.State.Settle(name, run.Outcome{Error: "failed"}))
	}
	subject := steplog.OfPlan(repo, 1, head)
	must(t, s.db.InTx(ctx, func(tx *sql.Tx) error {
		_, logErr := store.NewStepLogs(s.db).Save(ctx, tx, store.StepLog{Key: subject.Key, RepoKey: subject.RepoKey, Subject: subject.Title, Tail: name}, "")
		_, _, pullErr := store.NewSubjects(s.db).Raise(ctx, tx, store.Subject{RepoKey: repo.Key(), Kind: store.SubjectPull, Name: "1"}, s.now)
		body := fmt.Sprintf(`{"schema":1,"run":{"id":"1","repo":"acme/%s"},"events":[{"type":"step","member":%[1]q},{"type":"run-done"}],"report":{"status":"failed"}}`, name)
		return errors.Join(logErr, pullErr,
			s.server.Repos.Upsert(ctx, tx, store.Repo{Repo: repo}),
			f.NewJournal(repo, "prod", "").SaveTx(ctx, tx, a.ShownWith(a.Report)),
			s.server.Reports.Put(ctx, tx, store.Report{Repo: repo.FullName(), RunID: "1", Body: []byte(body)}, s.now))
	}))
	plan, err := report.New(report.Plan, doc, nil)
	must(t, err)
	plan.Env, plan.PR, plan.Op, plan.Gate, plan.Base, plan.Head, plan.Status = "prod", new(1), "pr-1", "pr-apply", head, head, report.Planned
	planned := planning.PullPlan{Set: a.Set, Report: plan}
	planned.Policy.Env.Name = plan.Env
	must(t, f.SavePlans(ctx, repo, 1, head, "main", head, []planning.PullPlan{planned}, planning.Trust{}, func(*sql.Tx) error { return nil }))
	must(t, f.SavePost(ctx, repo, "state:1", hosting.Post{Hash: `[{"env":"prod","title":"Title","author":"carol","gate":{"approve":"chant approve"}}]`}))
	must(t, f.Audit(ctx, repo, hosting.AuditRow{Action: "apply"}))
	inbox := store.NewInbox(s.db, func(context.Context, *sql.Tx) (bool, error) { return false, nil })
	_, err = inbox.Accept(ctx, store.Delivery{Instance: s.instance, GUID: name, Repo: repo, Body: []byte("unresolved"), State: store.DeliveryPending})
	must(t, errors.Join(err, inbox.Close()))
	return repo
}

// "hidden" marks the data of one repository, and "unresolved" the data for operators.
func TestEveryRouteShowsOnlyWhatTheViewerMayRead(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "hidden", report.Failed)
	s.seed(2, "other", report.Failed)
	remote, merges := s.declare(nil, "net")
	s.record(remote, record.Changes{Commit: merges[0].Commit, Timestamp: day(1), Roots: appliedIn("net", did("create", "a.b", 1))})
	s.permissions["alice hidden"], s.permissions["bob other"] = forges.Read, forges.Admin
	reader, stranger, anonymous, operator := s.signedIn("alice"), s.signedIn("bob"), s.visitor(), s.visitor()
	operator.token = operatorToken
	fill := strings.NewReplacer("{id}", "1", "{pass}", "0", "{key:[0-9a-f]+}", steplog.OfPlan(repo, 1, strings.Repeat("a", 40)).Key,
		"{action:(?:cancel|retry|resume)}", "retry", "{action:(?:cancel|retry|approve|waive|freeze|unfreeze)}", "approve",
		"{action:(?:approve|waive)}", "approve", "{action:(?:freeze|unfreeze|drift)}", "drift", "/repairs/{place}/{id}", s.waitingRepair(repo, time.Now()), "*", "chant.css")
	withoutData := map[string]bool{
		"/healthz": true, "/readyz": true, "/metrics": true, "/assets/*": true, "/auth/sign-in": true, "/auth/callback": true,
	}
	router, _ := s.server.Handler().(chi.Routes)
	walked := 0
	must(t, chi.Walk(router, func(method, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		path := fill.Replace(route)
		if route == "/root" || strings.HasPrefix(route, "/roots/") {
			path += "?name=net&" + placeQuery(repo.Key(), "prod", "")
		}
		if route == "/repository" || route == "/pull" {
			path += "?number=1&repo=" + url.QueryEscape(repo.Key())
		}
		if walked++; method != http.MethodGet {
			s.checkPostIsRefused(method, route, path, repo, stranger, operator)
			return nil
		}
		for name, v := range map[string]*visitor{"a stranger": stranger, "an anonymous visitor": anonymous, "a reader": reader} {
			if route == "/auth/sign-in" || route == "/auth/callback" {
				continue
			}
			got := v.get(path)
			if strings.Contains(got.body, "unresolved") || v != reader && strings.Contains(strings.ReplaceAll(got.body, `type="hidden"`, ""), "hidden") && route != "/assets/*" {
				t.Errorf("%s sees too much on %s:\n%s", name, route, got.body)
			}
		}
		if !withoutData[route] {
			operator.get(path).wantData(t)
		}
		if !withoutData[route] && route != "/operator" && !strings.HasPrefix(route, "/logs/") {
			reader.get(path).wantData(t)
		}
		return nil
	}))
	if walked < 20 || len(s.presses) > 0 {
		t.Errorf("walked %d routes; presses: %v", walked, s.presses)
	}
	for _, path := range []string{"/", "/metrics", "/readyz", "/deliveries/1"} {
		if got := operator.get(path); !strings.Contains(got.body, "unresolved") {
			t.Errorf("%s lacks the operator's data:\n%s", path, got.body)
		}
	}
	stranger.get("/runs/1").want(t, http.StatusForbidden, "does not have read access")
	stranger.get("/roots?"+placeQuery(repo.Key(), "prod", "")).want(t, http.StatusOK, "No roots to show")
	stranger.get("/logs/abc").want(t, http.StatusOK, "no step has started")
}

func (r response) wantData(t *testing.T) {
	t.Helper()
	r.body = strings.ReplaceAll(r.body, `type="hidden"`, "")
	r.want(t, http.StatusOK, "hidden")
}

func (s *site) checkPostIsRefused(method, route, path string, repo engine.Repo, stranger, operator *visitor) {
	s.t.Helper()
	if method != http.MethodPost || route == "/assets/*" {
		if route != "/assets/*" {
			s.t.Errorf("%s %s is not tested", method, route)
		}
		return
	}
	form := url.Values{"repo": {repo.Key()}}
	refused := []response{s.visitor().do(method, path, form), operator.do(method, path, form), stranger.do(method, path, form)}
	if route != "/auth/sign-out" {
		form.Set("csrf", stranger.csrf())
		refused = append(refused, stranger.do(method, path, form))
	}
	for i, got := range refused {
		if got.status != http.StatusUnauthorized && got.status != http.StatusForbidden {
			s.t.Errorf("request %d to %s: status %d", i, route, got.status)
		}
	}
}

func TestButtonsNeedTheSessionsCSRFToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.permissions["alice infra"], s.permissions["bob infra"] = forges.Write, forges.Read
	alice, bob := s.signedIn("alice"), s.signedIn("bob")
	for path, label := range map[string]string{"/runs/1": "Retry apply", "/": "Plan again"} {
		if strings.Contains(bob.get(path).body, label) {
			t.Errorf("a reader is offered %q", label)
		}
		action := alice.get(path).find(`action="([^"]+)"(?:[^\n]*)<button>` + label)
		for _, token := range []string{"", "wrong", bob.csrf()} {
			alice.do(http.MethodPost, action, url.Values{"csrf": {token}, "repo": {repo.Key()}}).want(t, http.StatusForbidden, "Reload the page")
		}
		alice.do(http.MethodPost, action, url.Values{"csrf": {alice.csrf()}, "repo": {repo.Key()}}).want(t, http.StatusOK, "Retry requested")
	}
	if p := s.presses; len(p) != 2 || p[0].Login != "alice" || p[0].Cancel || p[0].Number+p[1].Number != 1 || p[0].Run.ID+p[1].Run.ID != 1 {
		t.Errorf("presses: %+v", p)
	}
}

func TestALostPermissionEndsPagesAndStreams(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.seed(1, "infra", report.Planned)
	s.permissions["alice infra"] = forges.Read
	alice := s.signedIn("alice")
	stream := alice.open(http.MethodGet, "/runs/1/events", nil)
	defer stream.Body.Close()
	events := bufio.NewReader(stream.Body)
	if line, _ := events.ReadString('\n'); line != "retry: 2000\n" {
		t.Fatalf("the stream starts with %q", line)
	}

	s.locked(func() { s.permissions["alice infra"] = forges.NoAccess })
	s.advance(signin.PermissionAge)
	alice.get("/runs/1").want(t, http.StatusForbidden, "does not have read access")
	s.ticks <- time.Time{}
	defer time.AfterFunc(time.Minute, func() { stream.Body.Close() }).Stop()
	_, err := io.Copy(io.Discard, events)
	must(t, err)

	s.locked(func() { s.permissions["alice infra"], s.forgeErr = forges.Read, errors.New("status 502") })
	s.advance(signin.PermissionAge)
	alice.get("/runs/1").want(t, http.StatusServiceUnavailable, "The forge did not answer")
	home := alice.get("/")
	if home.want(t, http.StatusOK, "may be missing"); strings.Contains(home.body, "acme/infra") {
		t.Error("a repository is shown although the forge did not answer")
	}
}

func TestAnAccountHasNoAccessOnAnotherForge(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.instance.Host = "other.example.com"
	s.seed(1, "infra", report.Failed)
	s.permissions["alice infra"] = forges.Admin
	alice := s.signedIn("alice")
	alice.get("/runs/1").want(t, http.StatusForbidden, "No access")
	alice.token = operatorToken
	alice.do(http.MethodPost, "/runs/1/retry", url.Values{"csrf": {alice.csrf()}}).want(t, http.StatusForbidden, "No access")
}

func TestAListFindsReadableRowsBehindOthers(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	mine := s.seed(1, "infra", report.Failed)
	s.permissions["alice infra"] = forges.Read
	must(t, s.db.InTx(t.Context(), func(tx *sql.Tx) (err error) {
		for i := range 10 * pageSize {
			repo := mine
			repo.ID += int64(i % 10)
			err = errors.Join(err, s.server.Facts.AuditTx(t.Context(), tx, repo, hosting.AuditRow{Action: "apply"}))
		}
		return err
	}))
	alice := s.signedIn("alice")
	first := alice.get("/audit")
	second := alice.get(first.find(`href="([^"]+)">Older`))
	if a, b := strings.Count(first.body, "<td>apply</td>"), strings.Count(second.body, "<td>apply</td>"); a != pageSize || b != 1 {
		t.Errorf("pages of %d and %d rows, want %d and 1", a, b, pageSize)
	}
}
