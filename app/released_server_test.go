//go:build e2e || soak

package app_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/demo"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// releasedRule is the one that the release's server had for the repository ruled. It had none for plain.
const releasedRule = "rules: [{name: production, contact: platform, envs: [prod], minApprovals: 1}]\n"

// The release left each repository with these pull requests, by branch:
//
//	applied    approved by a comment, merged and applied. It changes an output of net, which app reads.
//	recorded   approved by a review and merged, but not green. It changes that output again.
//	commented  open, and approved by a comment
//	reviewed   open, and approved by a review in dev and prod
//	waived     open and approved, with a waiver of a policy's denial
//	revoked    open, with an approval that was revoked
//	frozen     open and approved, but its root is frozen
//	secret     open and approved. It changes a sensitive output of vault, which client reads.
func TestReleasedServerIsTakenOver(t *testing.T) {
	t.Parallel()
	repos := []string{"ruled"}
	if testenv.Soak {
		repos = append(repos, "plain")
	}
	for _, repo := range repos {
		t.Run(repo, func(t *testing.T) {
			t.Parallel()
			w := newReleasedWorld(t, repo)
			w.restoreDatabase()
			defer w.serveTuned(tuning{text: w.settings})()
			w.idle()
			w.expectReleasedNotes()

			w.land("commented", "reviewed", "waived")
			w.expectInputs(map[string]string{
				"prod/net": "third", "prod/app": "third",
				"prod/commented": "second", "dev/reviewed": "second", "prod/reviewed": "second", "prod/waived": "second",
			})

			w.land("frozen")
			w.expectInputs(map[string]string{"prod/frozen": "first"})
			w.said(w.pulls["frozen"], "chant unfreeze prod prod-frozen")
			w.expectInputs(map[string]string{"prod/frozen": "second"})

			// The approver has not seen what the reader does with the new value.
			w.land("secret")
			w.expectInputs(map[string]string{"prod/vault": "second", "prod/client": "fake-password-first"})
			w.said(w.pulls["secret"], w.approveLineOf(w.pulls["secret"], "green-"))
			w.expectInputs(map[string]string{"prod/client": "fake-password-second"})

			w.land("revoked")
			w.expectInputs(map[string]string{"prod/revoked": "first"})
			w.expectNote("revoked", "chant approve green-")

			w.expectReleasedNotes()
			w.expectNote("commented", "applied")
		})
	}
	if !testenv.Soak {
		return
	}
	// Without the database, only its marker identifies a note, and only the forge can confirm an approval.
	t.Run("without the database", func(t *testing.T) {
		t.Parallel()
		w := newReleasedWorld(t, "ruled")
		defer w.serveTuned(tuning{text: w.settings})()
		w.idle()
		w.land("commented")
		w.expectInputs(map[string]string{"prod/net": "third", "prod/app": "third", "prod/commented": "second"})
		w.expectReleasedNotes()
		w.expectNote("commented", "applied")
	})
}

// releasedForge is what the forge and the state backend had of a repository, apart from its commits.
type releasedForge struct {
	IDs    map[string]int64           `json:"ids"`
	Events []releasedEvent            `json:"events"`
	States map[string]json.RawMessage `json:"states"`
}

// releasedEvent is a pull request, a comment or an approving review.
type releasedEvent struct {
	ID        int64     `json:"id"`
	Kind      string    `json:"kind"`
	Number    int       `json:"number"`
	At        time.Time `json:"at"`
	Author    string    `json:"author"`
	Branch    string    `json:"branch"`
	Head      string    `json:"head"`
	Base      string    `json:"base"`
	Body      string    `json:"body"`
	Reactions []string  `json:"reactions"`
}

// releasedWorld has one repository as the release's server left it.
type releasedWorld struct {
	*world

	pulls   map[string]*forgetest.Pull // by branch
	noteIDs map[int]int64              // the ID of the release's note, by pull request

	mu     sync.Mutex
	states map[string]json.RawMessage // by path
}

func newReleasedWorld(t *testing.T, name string) *releasedWorld {
	t.Helper()
	var saved releasedForge
	must(t)(nil, json.Unmarshal(app.ReleasedFile(t, "8deae10d/server/"+name+".json"), &saved))
	forge := forgetest.Start(t)
	base := &demo.World{Dir: t.TempDir(), State: t.TempDir(), Secret: "a webhook secret", Forge: forge}
	watch := servertest.Server{Database: filepath.Join(base.Dir, "server", "chant.db"), Deliver: forge.Quiesce}
	w := &releasedWorld{
		world: &world{World: base, t: t, ctx: t.Context(), watch: watch},
		pulls: map[string]*forgetest.Pull{}, noteIDs: map[int]int64{}, states: saved.States,
	}
	w.startBackend()
	w.restoreAccounts(name, saved.IDs)
	w.restorePulls(saved.Events)
	return w
}

// startBackend serves the states as a proxy, because approvals cover the backend's address.
func (w *releasedWorld) startBackend() {
	backend := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if r.Method == http.MethodGet {
			_, _ = out.Write(w.states[r.URL.Path])
			return
		}
		w.states[r.URL.Path] = forgetest.Must(io.ReadAll(r.Body))
	}))
	w.t.Cleanup(backend.Close)
	settings := fmt.Sprintf("planner=%q\nexport CHECKPOINT_DISABLE=1 HTTP_PROXY=%s\n", testenv.Planner(w.t), backend.URL)
	must(w.t)(nil, os.WriteFile(filepath.Join(w.Dir, "settings"), []byte(settings), 0o600))
	w.Terraform = filepath.Join(w.Dir, "terraform")
	must(w.t)(nil, os.WriteFile(w.Terraform, app.ReleasedFile(w.t, "terraform"), 0o700))
}

// skipTo makes id the next that the forge assigns. The ledger and the database refer to the release's IDs.
func (w *releasedWorld) skipTo(id int64) {
	w.t.Helper()
	for n := 0; ; n++ {
		used := w.Forge.Team("acme", fmt.Sprintf("unused-%d-%d", id, n)).ID
		if used >= id {
			w.t.Fatalf("the forge has already assigned the ID %d", id)
		}
		if used == id-1 {
			return
		}
	}
}

// restoreAccounts creates them in the generator's order, which gives them the same IDs.
func (w *releasedWorld) restoreAccounts(name string, want map[string]int64) {
	w.t.Helper()
	w.Alice = w.Forge.User("alice")
	w.Bob = w.Forge.User("bob")
	for _, each := range []string{"plain", "ruled", "other"} {
		must(w.t)(w.Forge.CreateRepo("acme", each))
	}
	w.Repo = forgetest.Must(w.Forge.Repo("acme", name))
	w.Repo.SetPermission(w.Alice, "admin")
	w.Repo.SetPermission(w.Bob, "write")
	w.App = forgetest.Must(w.Forge.CreateApp(forgetest.AppOptions{Slug: "chant", Owner: "acme"}))
	installation := forgetest.Must(w.App.Install("acme"))
	got := map[string]int64{"alice": w.Alice.ID, "bob": w.Bob.ID, "repository": w.Repo.ID, "app": w.App.ID, "installation": installation.ID}
	if !maps.Equal(got, want) {
		w.t.Fatalf("the forge assigned the IDs %v, want %v", got, want)
	}
}

// restorePulls repeats each event at its time. A pull request is merged when main moves past its head.
func (w *releasedWorld) restorePulls(events []releasedEvent) {
	w.t.Helper()
	app.FetchReleased(w.t, w.Repo.Name(), w.Repo.Dir(), "refs/heads/*:refs/released/*", "refs/tags/*:refs/tags/*", "chant/lifecycle:chant/lifecycle")
	var shift time.Duration
	for _, e := range events {
		step := e.At.Sub(w.Forge.Now())
		w.Forge.Advance(step)
		shift += step
		w.repeat(e)
	}
	w.Forge.Advance(-shift)
	tip := gittest.Run(w.t, w.Repo.Dir(), "rev-parse", "refs/released/main")
	must(w.t)(nil, w.Repo.ForcePush("main", strings.TrimSpace(tip), w.Alice))
}

func (w *releasedWorld) repeat(e releasedEvent) {
	w.t.Helper()
	author := w.Forge.User(e.Author)
	if e.Kind == "pull" {
		must(w.t)(nil, w.Repo.ForcePush("main", e.Base, w.Alice))
		must(w.t)(nil, w.Repo.ForcePush(e.Branch, e.Head, author))
		w.pulls[e.Branch] = forgetest.Must(w.Repo.OpenPullRequest(author, e.Branch, "main", "Change "+e.Branch))
		return
	}
	pr := forgetest.Must(w.Repo.Pull(e.Number))
	chant := w.Forge.As(w.App.BotUser()).Through(w.App)
	actor := w.Forge.As(author)
	if author == w.App.BotUser() {
		actor = chant
	}
	w.skipTo(e.ID)
	if e.Kind == "review" {
		must(w.t)(actor.Review(pr, "APPROVE", ""))
		return
	}
	comment := forgetest.Must(actor.Comment(pr, e.Body))
	for _, reaction := range e.Reactions {
		must(w.t)(nil, chant.React(comment, reaction))
	}
	// The marker is spelled out, so that a change of today's constant fails the test.
	if strings.HasPrefix(e.Body, "<!-- chant-pr:* -->") {
		w.noteIDs[e.Number] = e.ID
	}
}

func (w *releasedWorld) restoreDatabase() {
	w.t.Helper()
	must(w.t)(nil, os.MkdirAll(filepath.Dir(w.watch.Database), 0o700))
	app.UnpackReleasedDatabase(w.t, w.watch.Database)
	db := forgetest.Must(sql.Open("sqlite", w.watch.Database))
	defer db.Close()
	// The forge has another port now, and nothing may call the old one.
	must(w.t)(db.ExecContext(w.ctx, "UPDATE repos SET clone_url = ? || '/acme/' || name || '.git'", w.Forge.URL()))
}

// settings gives the forge the name that it had, which is part of each approver and of the repository's key.
func (w *releasedWorld) settings(text string) string {
	text = strings.Replace(text, "acme/infra", w.Repo.FullName(), 1)
	text = strings.Replace(text, "webUrl: "+w.Forge.URL(), "webUrl: http://forge.invalid", 1)
	if w.Repo.Name() == "ruled" {
		text += releasedRule
	}
	return text
}

// land merges pull requests, and lets the last merge pass its checks.
func (w *releasedWorld) land(branches ...string) {
	w.t.Helper()
	var tip string
	for _, branch := range branches {
		tip = forgetest.Must(w.pulls[branch].Merge("merge", w.Alice))
	}
	w.green(tip)
}

// noteOf returns the only note of a pull request, in any form.
func (w *releasedWorld) noteOf(branch string) forgetest.Comment {
	w.t.Helper()
	notes := slices.DeleteFunc(w.Repo.Comments(w.pulls[branch].Number), func(c forgetest.Comment) bool {
		return !strings.Contains(c.Body, "\n### chant")
	})
	if len(notes) != 1 {
		w.t.Fatalf("%s has %d notes: %+v", branch, len(notes), notes)
	}
	return notes[0]
}

func (w *releasedWorld) expectNote(branch, text string) {
	w.t.Helper()
	if body := w.noteOf(branch).Body; !strings.Contains(body, text) {
		w.t.Errorf("the note of %s lacks %q:\n%s", branch, text, body)
	}
}

// expectReleasedNotes checks that each pull request still has the comment that the release wrote as its note.
func (w *releasedWorld) expectReleasedNotes() {
	w.t.Helper()
	for branch, pr := range w.pulls {
		got := w.noteOf(branch)
		if got.ID != w.noteIDs[pr.Number] || !strings.HasPrefix(got.Body, note.PullMarker) {
			w.t.Errorf("the release's note of %s was replaced or retired:\n%s", branch, got.Body)
		}
	}
}

// expectInputs checks the value that each root has applied, by its directory.
func (w *releasedWorld) expectInputs(want map[string]string) {
	w.t.Helper()
	w.idle()
	w.mu.Lock()
	defer w.mu.Unlock()
	for dir, value := range want {
		file := strings.ReplaceAll(dir, "/", "-")
		must(w.t)(nil, os.WriteFile(w.StateFile(file), w.states["/"+w.Repo.Name()+"/"+dir], 0o600))
		if got := forgetest.Must(w.Applied(file, "it")); got != value {
			w.t.Errorf("%s has applied %q, want %q", dir, got, value)
		}
	}
	if w.t.Failed() {
		for branch := range w.pulls {
			summary, _, _ := strings.Cut(w.noteOf(branch).Body, "```")
			w.t.Logf("%s: %s", branch, summary)
		}
		w.t.FailNow()
	}
}
