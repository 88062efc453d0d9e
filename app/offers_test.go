//go:build e2e || soak

package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// restrict makes alice the only approver and dave an administrator, and lets carol write.
func (w *world) restrict(rules string) {
	w.t.Helper()
	alice := "github@" + strings.TrimPrefix(w.Forge.URL(), "http://") + ":alice"
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"approvers": ["`+alice+`"], `+rules+`"applyOnMerge"`)
	for login, permission := range map[string]string{"carol": "write", "dave": "admin", "reader": "read"} {
		w.Repo.SetPermission(w.Forge.User(login), permission)
	}
}

func (w *world) offered(login string, about commands.Press) commands.Offers {
	w.t.Helper()
	w.idle()
	about.Login = login
	return forgetest.Must(w.server.Offers(w.ctx, about))
}

func (w *world) pressed(login string, p commands.Press) (accepted bool) {
	w.t.Helper()
	p.Login = login
	return forgetest.Must(w.server.Press(w.ctx, p)) == ""
}

func TestAGateOffersOnlyWhatItAccepts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.restrict(`"requireReview": true, "approveOnReview": true, `)
	w.edit("chant.workspace.json", `"envs"`, `"policies": [{"name": "cost", "command": "echo too costly; exit 1"}], "envs"`)
	defer w.serve()()
	pr, plan := w.propose("wider", "app", "listens in", "serves"), commands.Press{Number: 1}
	if o := w.offered("reader", plan); len(o.Gates) > 0 {
		t.Errorf("a reader is offered %+v", o)
	}
	for _, login := range []string{"bob", "carol", "alice"} {
		g := w.offered(login, plan).Gates[0]
		if len(g.Missing) != 1 || !g.ByReview || g.Refusal.Code == "" || (g.Refusal.Code == gate.CodeNoReview) != (login == "alice") {
			t.Fatalf("%s is offered %+v", login, g)
		}
		p := commands.Press{Number: 1, Approve: g.Line}
		if w.pressed(login, p) {
			t.Errorf("%s approved without a review", login)
		}
		p.Finding = g.Missing[0].Finding
		if offered, accepted := slices.Contains(g.Waivable, p.Finding), w.pressed(login, p); offered != accepted || accepted != (login == "alice") {
			t.Errorf("the waiver of %s: offered %t, accepted %t", login, offered, accepted)
		}
	}
	if g := w.offered("alice", plan).Gates[0]; len(g.Missing)+len(g.Waivable) > 0 || g.Given {
		t.Errorf("after the waiver: %+v", g)
	}
	forgetest.Must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
	if g := w.offered("alice", plan).Gates[0]; !g.Given {
		t.Errorf("after the review: %+v", g)
	}
	w.green(w.merge(pr))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if page := w.page("/audit"); strings.Count(page, "button waive") != 3 || !strings.Contains(page, "<td>alice</td>") {
		t.Errorf("the audit:\n%s", page)
	}
}

func TestARunOffersAWaiverUntilItIsGiven(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.restrict(`"requireReview": true, "applyBy": "root", `)
	w.edit("chant.workspace.json", `"envs"`, `"policies": [{"name": "cost", "command": "exit 1"}], "envs"`)
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.green(w.merge(pr))
	w.idle()
	p := commands.Press{Run: forgetest.Must(w.server.StoredRun(w.ctx, 1))}
	if g := w.offered("bob", p).Gates[0]; g.Refusal.Code == "" || len(g.Waivable) > 0 {
		t.Errorf("the author is offered %+v", g)
	}
	g := w.offered("alice", p).Gates[0]
	if g.Refusal.Code != "" || g.Given || len(g.Waivable) != 1 {
		t.Fatalf("the approver is offered %+v", g)
	}
	p.Approve = g.Line
	if !w.pressed("alice", p) {
		t.Fatal("the approval was refused")
	}
	if g = w.offered("alice", p).Gates[0]; !g.Given || len(g.Waivable) != 1 {
		t.Fatalf("after the approval: %+v", g)
	}
	p.Finding = g.Waivable[0]
	if !w.pressed("alice", p) {
		t.Fatal("the waiver was refused")
	}
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if o := w.offered("alice", p); len(o.Gates) > 0 {
		t.Errorf("an outdated run offers %+v", o)
	}
}

func TestTheFreezeButtonFollowsTheRulesOfAComment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.restrict("")
	defer w.serve()()
	press := func(root string, ends bool) commands.Press {
		return commands.Press{Freeze: commands.Freeze{Env: "prod", Root: root, Reason: "an incident", Ends: ends}}
	}
	for login, may := range map[string]bool{"reader": false, "carol": false, "alice": true, "dave": true} {
		for _, ends := range []bool{false, true} {
			if offered, accepted := w.offered(login, press("", ends)).MayFreeze, w.pressed(login, press("", ends)); offered != may || accepted != may {
				t.Errorf("%s, ends %t: offered %t, accepted %t", login, ends, offered, accepted)
			}
			if frozen := w.offered("alice", press("", ends)).Frozen != nil; frozen != (may && !ends) {
				t.Errorf("%s, ends %t: frozen %t", login, ends, frozen)
			}
		}
	}
	if w.pressed("alice", press("no-such-root", false)) || !w.pressed("alice", press("app", false)) {
		t.Fatal("only a declared root can be frozen")
	}
	if page := w.page("/roots"); strings.Count(page, "frozen by alice: &#34;an incident") != 1 {
		t.Errorf("the roots:\n%s", page)
	}
	if page := w.page("/audit"); strings.Count(page, "button freeze") != 6 || strings.Count(page, "button unfreeze") != 4 {
		t.Errorf("the audit:\n%s", page)
	}
	w.firstMatch(w.page("/"), `(?s)<h2>Frozen</h2>.*(>app<).*>alice<.*>an incident<`)

	t.Log("a freeze that the database has lost")
	db := forgetest.Must(store.Open(w.ctx, w.watch.Database))
	defer db.Close()
	w.idle()
	must(t)(db.Write.ExecContext(w.ctx, `DELETE FROM posts WHERE target LIKE 'freezes:%'`))
	must(t)(w.Repo.Commit("main", map[string]string{"NOTES.md": "notes"}, w.Alice))
	w.idle()
	w.firstMatch(w.page("/"), `(<h2>Frozen</h2>)`)
	if !w.pressed("alice", press("app", true)) || strings.Contains(w.page("/"), "<h2>Frozen</h2>") {
		t.Errorf("after the unfreeze:\n%s", w.page("/"))
	}
	w.firstMatch(w.page("/audit"), `(unfreeze of app in prod)</span></td><td class="words">app in prod; reason: an incident`)
}

func TestSlackAndPagesNameThePullRequestsOfEachRoot(t *testing.T) {
	t.Parallel()
	messages := make(chan string, 10)
	slack := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m struct {
			Text string `json:"text"`
		}
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		messages <- m.Text
	}))
	defer slack.Close()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"applyBy": "root", "applyOnMerge"`)
	defer w.serveTuned(tuning{text: func(s string) string { return s + fmt.Sprintf("notifications: {slackUrl: %q}\n", slack.URL) }})()
	open := func(title string, files map[string]string) *forgetest.Pull {
		forgetest.Must(w.Repo.Commit(title, files, w.Bob))
		return forgetest.Must(w.Repo.OpenPullRequest(w.Bob, title, "main", title))
	}
	net := open("Subnets", map[string]string{"roots/net/more.tf": `resource "terraform_data" "more" { count = 2 }`})
	app, notes := w.propose("wider", "app", "listens in", "serves"), open("Notes", map[string]string{"NOTES.md": "notes"})
	w.approved(net, "pr-1")
	w.merge(net)
	w.merge(app)
	w.green(forgetest.Must(notes.Merge("merge", w.Alice)))
	w.idle()

	for range 2 {
		var text string
		select {
		case text = <-messages:
		case <-w.ctx.Done():
			t.Fatal("no message")
		}
		want := []string{"\n• `app`: 1 to update\n<", "/2|#2> `Change app` by `bob`\n<"}
		if strings.HasPrefix(text, "*Applied*") {
			want = []string{"\n• `net`: 2 created\n<", "/1|#1> `Subnets` by `bob`\n<"}
		}
		if !strings.Contains(text, want[0]) || !strings.Contains(text, want[1]) || strings.Count(text, "#") != 1 {
			t.Errorf("got\n%s\nwant %q", text, want)
		}
	}
	for _, path := range []string{"/", "/runs", "/runs/1", "/gates"} {
		page := w.page(path)
		if !strings.Contains(page, "#2 Change app") {
			t.Errorf("%s lacks the pull request that waits:\n%s", path, page)
		}
		for _, text := range []string{">#3", "--approver", "run the apply again", "github@"} {
			if strings.Contains(page, text) {
				t.Errorf("%s has %q:\n%s", path, text, page)
			}
		}
	}
}
