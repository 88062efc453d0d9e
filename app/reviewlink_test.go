//go:build e2e || soak

package app_test

import (
	"crypto/sha256"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// serveSignedIn starts a server with sign-in, on which the session tokens of alice and bob are their logins.
func (w *world) serveSignedIn() (stop func()) {
	w.t.Helper()
	return w.serveSignedInWith(func(settings string) string { return settings })
}

// serveSignedInWith is serveSignedIn with further settings.
func (w *world) serveSignedInWith(edit func(settings string) string) (stop func()) {
	w.t.Helper()
	stop = w.serveTuned(tuning{text: func(s string) string { return edit(s + "  clientId: id\n  clientSecret: secret\n") }})
	db := forgetest.Must(store.Open(w.ctx, w.watch.Database))
	defer db.Close()
	forge := engine.Instance{Kind: engine.GitHub, Host: strings.TrimPrefix(w.Forge.URL(), "http://")}
	for _, login := range []string{"alice", "bob"} {
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte("session:"+login)))
		session := store.Session{Instance: forge, Login: login, Expires: time.Now().Add(time.Hour)}
		must(w.t)(nil, store.NewSessions(db).Add(w.ctx, hash, session, time.Now()))
	}
	return stop
}

// visit gets a page, or posts a form, once the server is idle.
func (w *world) visit(login, path string, form url.Values, want ...string) string {
	w.t.Helper()
	w.idle()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	request := forgetest.Must(http.NewRequestWithContext(w.ctx, method, "http://"+w.addr+path, strings.NewReader(form.Encode())))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	browser := &http.Client{Jar: forgetest.Must(cookiejar.New(nil))}
	browser.Jar.SetCookies(&url.URL{Scheme: "http", Host: w.addr}, []*http.Cookie{{Name: "chant-session", Value: login}})
	response := forgetest.Must(browser.Do(request))
	defer response.Body.Close()
	page := string(forgetest.Must(io.ReadAll(response.Body)))
	for _, text := range want {
		if !strings.Contains(page, text) {
			w.t.Fatalf("%s lacks %q:\n%s", path, text, page)
		}
	}
	return page
}

// firstMatch returns the first group of a pattern.
func (w *world) firstMatch(text, pattern string) string {
	w.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		w.t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return html.UnescapeString(m[1])
}

// submit presses a page's button as the page's user, with what they have typed.
func (w *world) submit(page, label string, typed url.Values, want string) {
	w.t.Helper()
	form := w.firstMatch(page, `(<form .*)<button>`+label)
	for _, field := range regexp.MustCompile(`name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(form, -1) {
		typed.Set(field[1], field[2])
	}
	login := w.firstMatch(page, `class="account"><span>(\w+)`)
	w.visit(login, regexp.MustCompile(`action="([^"]+)"`).FindStringSubmatch(form)[1], typed, want)
	w.idle()
}

const (
	reviewLink = `\*\*\[Review and approve\]\(http://[^/]+([^)]+)\)`
	nextLink   = `Next:\*\* ` + reviewLink
	listedLink = `href="([^"]+)">Review and approve`
)

// approveAt follows a link and presses its only button.
func (w *world) approveAt(path string, want ...string) {
	w.t.Helper()
	page := w.visit("alice", path, nil, want...)
	if n := strings.Count(page, "<button>Approve this plan"); n != 1 {
		w.t.Fatalf("%d buttons:\n%s", n, page)
	}
	w.submit(page, "Approve this plan", url.Values{}, "Your approval was recorded")
}

func TestLaterApprovalsAreALinkAndAButton(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"applyBy": "root", "requireReview": true, "applyOnMerge"`)
	defer w.serveSignedIn()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.green(w.merge(pr))
	w.approveLineOf(pr, "green-")
	link := w.firstMatch(w.notes(), nextLink)
	ownLink := regexp.MustCompile(`commit=\w+&`).ReplaceAllString(link, "") // only links in notes need the commit
	w.visit("alice", "/gates", nil, `href="`+ownLink+`">Review and approve`, "#1 in app: not covered by an earlier approval")
	w.visit("bob", link, nil, "someone else must approve it")
	w.visit("bob", "/gates", nil, "waits for someone else")
	w.approveAt(link, "Apply of #1 in app", "serves", "also approves the code below")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.firstMatch(w.notes(), "(\\| `alice` \\|)")

	t.Log("a replacement")
	must(t)(w.Forge.As(w.Bob).Comment(pr, "chant replace prod app terraform_data.service"))
	w.approveLineOf(pr, "green-repair1")
	link = w.firstMatch(w.notes(), nextLink)
	w.visit("alice", "/", nil, `href="`+link+`">Review and approve`, "app: replacement")
	w.visit("bob", link, nil, "someone else must approve it")
	w.visit("bob", "/gates", nil, "waits for someone else")
	stale := w.visit("alice", link, nil)
	w.approveAt(link, "terraform_data.service")
	w.visit("alice", link, nil, ">done<", "nothing to approve")
	w.submit(stale, "Approve this plan", url.Values{}, "Nothing was done")

	t.Log("a drift check without a schedule, and its correction")
	state := string(forgetest.Must(os.ReadFile(w.StateFile("app"))))
	must(t)(nil, os.WriteFile(w.StateFile("app"), []byte(strings.ReplaceAll(state, "serves", "sleeps in")), 0o600))
	root := w.firstMatch(w.visit("alice", "/roots", nil), `href="([^"]+name=app)"`)
	page := w.visit("alice", root, nil, `<a href="/runs/2">run</a>`, "Apply of #1 in app, after an approval")
	if strings.Count(page, ">run</a>") != 1 {
		t.Errorf("the replacement has no run to link to:\n%s", page)
	}
	if strings.Contains(page, "may be incomplete") || !strings.Contains(page, "Replacement, requested on") {
		t.Errorf("the resources are not those that the replacement left:\n%s", page)
	}
	w.visit("alice", "/audit?q=%231", nil, "<td>apply</td>", "<td>repair</td>", "<td>button approve</td>", "<td>comment replace</td>")
	w.visit("alice", "/changes", nil, "2 changes", `written by">bob<`, `approved by">alice<`, `good">applied</span> <strong class="lost">1 replaced`)
	w.visit("alice", "/changes.csv", nil, ",terraform_data.service,update,pull request,1,", ",true,applied,")
	w.Repo.SetPermission(w.Forge.User("reader"), "read")
	for login, check := range map[string]commands.DriftCheck{"reader": {Env: "prod"}, "alice": {Env: "other"}, "bob": {Env: "prod", Project: "other"}} {
		if w.pressed(login, commands.Press{Drift: check}) {
			t.Errorf("%s started a check of %+v", login, check)
		}
	}
	w.submit(page, "Check for drift", url.Values{}, "Drift check requested")
	w.sweep()
	w.visit("alice", root, nil, ">drifted<")
	w.approveAt(w.firstMatch(w.visit("alice", "/", nil), listedLink), "Drift correction in app", "sleeps in")
	w.visit("alice", root, nil, ">in sync<")
	w.holds("app", "service", "serves 10.0.0.0/16")
}

func TestAHotfixIsApprovedWithAReasonOnItsPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `{ "name": "prod",`, `{"name": "dev", "branch": "main", "gate": "dev", "applyOnMerge": true, "components": ["scratch"]},
		{"name": "prod", "after": "dev", "applyBy": "root", "minApprovals": 2, "components": ["net", "app"],`)
	w.edit("chant.config.json", `"roots": {`, `"roots": {"scratch": {"dir": "roots/scratch"},`)
	backend := fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", w.StateFile("scratch"))
	must(t)(w.Repo.Commit("main", map[string]string{
		"roots/scratch/main.tf":  backend,
		"scratch.component.json": `{"name": "scratch", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "scratch"}]}]}`,
	}, w.Alice))
	defer w.serveSignedIn()()
	pr := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Repo.Commit("wider", map[string]string{"roots/scratch/new.tf": `resource "terraform_data" "new" {}`}, w.Bob))
	w.idle()
	w.green(forgetest.Must(pr.Merge("merge", w.Alice)))
	w.idle()
	link := w.firstMatch(w.notes(), reviewLink+`\*\* the hotfix`)
	page := w.visit("alice", link, nil, "#1 in app: hotfix", "serves")
	w.submit(page, "Approve this plan", url.Values{"reason": {" "}}, "needs a reason")
	w.submit(page, "Approve this plan", url.Values{"reason": {"an outage"}}, "Your approval was recorded")
	w.holds("app", "service", "listens in 10.0.0.0/16")
	link = w.firstMatch(w.notes(), reviewLink+`\*\* the hotfix`)
	w.visit("alice", link, nil, "You have approved this plan")
	w.submit(w.visit("bob", link, nil), "Approve this plan", url.Values{"reason": {"an outage"}}, "Your approval was recorded")
	w.holds("app", "service", "serves 10.0.0.0/16")
}
