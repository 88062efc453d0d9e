//go:build e2e || soak

package httpd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// readership is who sees a repository's data on a page.
type readership int

const (
	// list is open to everyone, and has data only for readers.
	list readership = iota
	readers
	writers
)

// stop is a page of the tour, with the buttons that a writer has there. Nobody else has any.
type stop struct {
	path    string
	access  readership
	buttons []string
}

// notPages are the routes that answer with something other than a page. TestEveryRouteShowsOnlyWhatTheViewerMayRead
// tests them.
var notPages = []string{
	"/healthz", "/readyz", "/metrics", "/assets/*", "/auth/sign-in", "/auth/callback", "/operator", "/changes.csv",
	"/runs/{id}/events", "/reports/{id}/events", "/logs/{key:[0-9a-f]+}/{id}",
}

// tour is a site with something on every page, and those pages by route.
type tour struct {
	*site

	repo   engine.Repo
	remote string
	stops  map[string]stop
}

func newTour(t *testing.T, kind engine.ForgeKind, serve func(http.Handler) *httptest.Server) tour {
	t.Helper()
	s := startSite(t, kind, serve)
	repo := s.seed(1, "infra", report.Failed)
	remote, merges := s.declare(nil, "net")
	s.record(remote, record.Changes{Commit: merges[0].Commit, Timestamp: day(1), Roots: appliedIn("net", did("create", "a.b", 1))})
	ofRun := s.waitingRun(repo, "prod", 2, nil)
	ofPull := s.awaitApproval(repo, note.Row{})
	repair := s.waitingRepair(repo, time.Now())
	s.offer(commands.Offers{MayFreeze: true, Gates: []commands.GateOffer{{Line: ofRun}, {Line: ofPull}}}, nil)
	s.permissions["reader infra"] = forges.Read
	s.permissions["writer infra"] = forges.Write
	at := placeQuery(repo.Key(), "prod", "")
	const review, approve = "Review and approve", "Approve this plan"
	return tour{site: s, repo: repo, remote: remote, stops: map[string]stop{
		"/":                                  {"/", list, []string{review, review, "Plan again", "Plan again"}},
		"/gates":                             {"/gates", list, []string{review, review, review}},
		"/roots":                             {"/roots?" + at, list, []string{"Freeze"}},
		"/graph":                             {"/graph?" + at, list, []string{"Freeze"}},
		"/runs":                              {"/runs", list, nil},
		"/changes":                           {"/changes", list, nil},
		"/deliveries":                        {"/deliveries", list, nil},
		"/audit":                             {"/audit", list, nil},
		"/repository":                        {"/repository?" + at, readers, nil},
		"/pull":                              {"/pull?number=1&" + at, readers, []string{review + " prod", "Plan again"}},
		"/root":                              {"/root?" + rootQuery(at, "net"), readers, []string{"Check for drift", "Freeze"}},
		"/plans/{id}":                        {"/plans/1", readers, []string{approve}},
		"/runs/{id}":                         {"/runs/2", readers, []string{"Retry apply", "Freeze", approve}},
		"/runs/{id}/plans/{pass}":            {"/runs/2/plans/0", readers, []string{approve}},
		"/repairs/{place}/{id}":              {repair, readers, []string{approve}},
		"/repairs/{place}/{id}/plans/{pass}": {repair + "/plans/0", readers, nil},
		"/reports/{id}":                      {"/reports/1", readers, nil},
		"/deliveries/{id}":                   {"/deliveries/1", readers, nil},
		"/logs/{key:[0-9a-f]+}":              {steplog.OfPlan(repo, 1, strings.Repeat("a", 40)).Path(), writers, nil},
	}}
}

// routes returns those of all pages, from the router.
func (tr tour) routes() (routes []string) {
	router, _ := tr.server.Handler().(chi.Routes)
	must(tr.t, chi.Walk(router, func(method, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if method == http.MethodGet && !slices.Contains(notPages, route) {
			routes = append(routes, route)
		}
		return nil
	}))
	slices.Sort(routes)
	return routes
}

// signIn opens a page as nobody, and signs in from there.
func (tr tour) signIn(b *browsertest.Browser, login, path string) {
	tr.locked(func() { tr.login = login })
	b.Open(tr.url + path)
	b.Follow("a.primary")
	if got := b.URL(); got != tr.url+path {
		tr.t.Fatalf("signing in led to %s:\n%s", got, b.Text())
	}
}

const (
	buttonsScript = `[...document.querySelectorAll("main form[method=post] button, main .review a")].map(e => e.textContent)`
	// refusedScript lists the page's links that the server refuses.
	refusedScript = `Promise.all([...new Set([...document.querySelectorAll("main a[href^='/']")].map(a => a.getAttribute("href")))]
		.map(async link => [401, 403].includes((await fetch(link)).status) ? [link] : [])).then(all => all.flat())`
)

// visit checks what a person sees on the page of a route.
func (tr tour) visit(t *testing.T, b *browsertest.Browser, login, route string) {
	t.Helper()
	at, known := tr.stops[route]
	if !known {
		t.Errorf("%s is not on the tour; add it to newTour", route)
		return
	}
	b.Open(tr.url + at.path)
	text := b.Text()
	admitted := login == "writer" || login == "reader" && at.access != writers
	if strings.Contains(text, "infra") != admitted || strings.Contains(text, "No access") != (!admitted && at.access != list) {
		t.Errorf("a %s sees on %s:\n%s", login, route, text)
	}
	if login != "writer" {
		at.buttons = nil
	}
	if got := browsertest.Evaluate[[]string](b, buttonsScript); !slices.Equal(got, at.buttons) {
		t.Errorf("a %s can press %q on %s, want %q", login, got, route, at.buttons)
	}
	if login == "writer" {
		b.Look("tour" + strings.ReplaceAll(route, "/", "-"))
		return
	}
	if strings.Contains(text, "chant approve") {
		t.Errorf("a %s is told to approve on %s:\n%s", login, route, text)
	}
	if refused := browsertest.Evaluate[[]string](b, refusedScript); len(refused) > 0 {
		t.Errorf("a %s cannot follow %q on %s", login, refused, route)
	}
}

// pressAll presses each of a writer's buttons on the page of a route.
func (tr tour) pressAll(t *testing.T, b *browsertest.Browser, route string) {
	t.Helper()
	at := tr.stops[route]
	for i, label := range at.buttons {
		if strings.HasPrefix(label, "Review") { // its page is on the tour
			continue
		}
		tr.locked(func() { tr.presses = nil })
		b.Open(tr.url + at.path)
		browsertest.Evaluate[bool](b, fmt.Sprintf(`document.querySelectorAll("main form[method=post] button, main .review a")[%d].id = "pressed";
			document.querySelectorAll(".freeze").forEach(e => { e.open = true; e.querySelector("[name=reason]").value = "incident" }); true`, i))
		b.Follow("#pressed")
		confirmed := browsertest.Evaluate[bool](b, confirmedScript)
		tr.locked(func() {
			if !confirmed || len(tr.presses) != 1 {
				t.Errorf("%s on %s: confirmed %t, presses %+v", label, route, confirmed, tr.presses)
			}
		})
	}
}

const confirmedScript = `document.querySelector(".confirmation") !== null`

func TestVisitorsInABrowser(t *testing.T) {
	t.Parallel()
	t.Run("every page, on GitHub over HTTPS", everyPage)
	t.Run("an environment in CI, on GitLab", pagesOfCI)
}

func everyPage(t *testing.T) {
	t.Parallel()
	tr := newTour(t, engine.GitHub, httptest.NewTLSServer)
	tr.freeze()
	b := browsertest.Start(t)
	for _, login := range []string{"stranger", "reader", "writer"} {
		tr.signIn(b, login, "/gates")
		for _, route := range tr.routes() {
			tr.visit(t, b, login, route)
		}
		if login != "writer" {
			b.Follow(".account button")
		}
	}
	for _, route := range tr.routes() {
		tr.pressAll(t, b, route)
	}
	if got := b.Cookies(); !slices.Equal(got, []string{"__Host-chant-session=; HttpOnly; Secure"}) {
		t.Errorf("cookies: %q", got)
	}

	t.Log("a double click presses once, and going back confirms nothing")
	b.Open(tr.url + "/runs/2")
	const secondClick = `document.querySelector(".approve button").dispatchEvent(new MouseEvent("click", {detail: 2, bubbles: true, cancelable: true}))`
	if browsertest.Evaluate[bool](b, secondClick) {
		t.Error("the second click of a double click approves again")
	}
	b.Follow(".approve button")
	b.WaitText(confirmation(actionApprove))
	b.Look("tour-confirmed")
	b.Follow(".heading button")
	b.WaitText(confirmation(actionRetry))
	b.Back()
	b.WaitText("Approve this plan")
	if !strings.Contains(b.URL(), "requested=approve") || browsertest.Evaluate[bool](b, confirmedScript) {
		t.Errorf("%s says:\n%s", b.URL(), b.Text())
	}
}

// freeze stores a freeze for the overview.
func (tr tour) freeze() {
	ctx := tr.t.Context()
	_, _, err := tr.server.Facts.Subjects.Raise(ctx, tr.db.Write, store.Subject{RepoKey: tr.repo.Key(), Kind: store.SubjectBranch, Name: "main"}, tr.now)
	must(tr.t, err)
	hold := record.Hold{Cause: record.Frozen, Except: []string{"dns"}, By: tr.instance.Principal("lead"), Reason: "release week in infra", Timestamp: day(1)}
	must(tr.t, gather.FreezesFact("main").Save(ctx, tr.server.Facts, tr.repo, []gather.Freeze{{Env: "prod", Hold: hold}}))
}

// The server neither plans nor applies an environment that runs in CI, so it offers only to approve and to freeze.
func pagesOfCI(t *testing.T) {
	t.Parallel()
	tr := newTour(t, engine.GitLab, httptest.NewServer)
	const declaration = `{"name": "readers", "schema": 1, "minReader": "0.108.0", "x-bot": {"envs": [{"name": "prod", "branch": "main", "execution": "ci"}]}}`
	gittest.Write(t, tr.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": []byte(declaration)}})
	for _, number := range []int{1, 2} {
		tr.saveStates(tr.repo, number, pullview.PullState{Env: "prod", Title: "In CI", Execution: "ci", Planning: number == 2})
	}
	b := browsertest.Start(t)
	tr.signIn(b, "writer", "/runs")
	for route, want := range map[string][]string{"/pull": nil, "/repository": nil, "/roots": {"Freeze"}, "/graph": {"Freeze"}, "/root": {"Freeze"}} {
		b.Open(tr.url + tr.stops[route].path)
		if got := browsertest.Evaluate[[]string](b, buttonsScript); !slices.Equal(got, want) {
			t.Errorf("%s offers %q, want %q", route, got, want)
		}
		if want != nil && !strings.Contains(b.Text(), "This environment applies in CI") {
			t.Errorf("%s does not say where it applies:\n%s", route, b.Text())
		}
		b.Look("ci" + strings.ReplaceAll(route, "/", "-"))
	}
	b.Open(tr.url + "/")
	if text := b.Text(); strings.Contains(text, "Plan again") || strings.Contains(text, "Cancel plan") {
		t.Errorf("the overview offers what only CI can do:\n%s", text)
	}
}
