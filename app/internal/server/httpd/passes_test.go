package httpd

import (
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// The approver of a round sees its plan: the named resources on the run's page, and all of it on its own page.
func TestTheRunPageShowsThePlanThatARoundAsksFor(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}, {"app"}}, map[string][]string{"app": {"net"}})
	f.start("net")
	f.settle("net", run.Outcome{})
	moved := []run.InputRead{{From: "net", Output: "address", Planned: `"a"`, Now: `"b"`}}
	if err := f.apply.State.HoldBack("app", moved); err != nil {
		t.Fatal(err)
	}
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	if err != nil {
		t.Fatal(err)
	}
	again, err := run.New(run.Config{Env: "prod", Waves: [][]string{{"app"}}, Units: []run.Unit{{Member: "app", Component: "app", Phase: "deploy", Step: "terraform-apply"}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := again.HoldBack("app", moved); err != nil {
		t.Fatal(err)
	}
	entry := func(address string, action changeset.Action) changeset.Entry {
		return changeset.Entry{Member: "app", Lexicon: "terraform", Planner: "terraform", Address: address, Type: "x", Action: action, Disruption: "in-place"}
	}
	doc, err := changeset.Compose([]changeset.Part{{
		Member:  changeset.Member{Member: "app", Lexicon: "terraform", Planner: "terraform", Scope: "default", Status: changeset.Planned, PlanDigest: &d, Holes: []changeset.Hole{}},
		Entries: []changeset.Entry{entry("db.main", changeset.Delete), entry("rule.x", changeset.Create)},
	}}, "")
	if err != nil {
		t.Fatal(err)
	}
	f.apply.Gates = applying.GateList{{Gate: applygates.Gate{Kind: applygates.Round, Op: f.apply.Op, Name: "pr-apply-round-2", Number: 2, Digest: d, State: applygates.Closed}, Later: 1}}
	f.apply.Later = []*applying.Pass{{
		Round: 2, State: again, Set: &planning.PlanSet{Document: doc},
	}}
	f.apply.Report.Op, f.apply.Report.Gate = "green-1", "pr-apply"
	f.apply.Report.Rounds = []report.Round{{
		Round: 2, Op: "green-1", Gate: "pr-apply-round-2", Digest: d, Status: report.WaveWaiting, Approve: report.Line{Op: "green-1", Gate: "pr-apply-round-2", Digest: d}.Comment(),
		Members: []report.RoundMember{{Member: "app", Reads: []report.Read{{From: "net", Output: "address", Planned: `"a"`, Now: `"b"`}}}},
	}}
	f.over()
	html := f.page()
	for _, want := range []string{
		"<h3>Round 2</h3>", `<code>&#34;a&#34;</code>`, `<code>&#34;b&#34;</code>`, `<strong class="lost">destroy</strong> <code>db.main</code> in app`,
		"1 to destroy, 0 to replace", "chant approve green-1 pr-apply-round-2 --plan " + d.String(), `<td class="words">waits for an approval</td>`,
		fmt.Sprintf(`<a href="/runs/%d/plans/1">`, f.journal.ID()),
	} {
		if !strings.Contains(html, want) {
			t.Errorf("the page of the run lacks %s", want)
		}
	}
	if !strings.Contains(html, ` data-every="15" defer>`) || strings.Contains(html, "data-events") {
		t.Error("the page of a run that waits does not look now and then how it goes on")
	}
	if line := strings.Index(html, "chant approve "); strings.Count(html, "chant approve ") != 1 || line > strings.Index(html, "<h2>Roots") {
		t.Error("the line to copy is not there once, before the rest of the page")
	}
	if n := strings.Count(html, "net.address"); n != 1 {
		t.Errorf("it says %d times what the held member reads", n)
	}
	for pass, code := range map[string]int{"1": http.StatusOK, "2": http.StatusNotFound, "-1": http.StatusNotFound, "x": http.StatusNotFound} {
		resp := f.get(fmt.Sprintf("/runs/%d/plans/%s", f.journal.ID(), pass), "")
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != code || code == http.StatusOK && (!strings.Contains(string(text), "rule.x") || !strings.Contains(string(text), "<dd>acme/infra</dd>")) {
			t.Errorf("plan %s: %d %v", pass, resp.StatusCode, err)
		}
	}
}

// Under a rule that this version cannot enforce, no page has an approve command, since no approval would open the gate.
func TestNoPageHasALineToCopyWhereNobodyCanApprove(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}}, nil)
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	if err != nil {
		t.Fatal(err)
	}
	f.apply.Report.Digest, f.apply.Report.Op, f.apply.Report.Gate = d, "green-1", "pr-apply"
	f.apply.Report.Status, f.apply.Report.Refusal = report.Refused, report.NotApproved
	f.apply.Report.Green = &report.Green{Approve: report.Line{Op: "green-1", Gate: "pr-apply", Digest: d}.Comment()}
	f.apply.Policy.Refuse = []string{"identity.gates.pr-apply"}
	if err := f.db.InTx(t.Context(), func(tx *sql.Tx) error { return f.journal.SaveTx(t.Context(), tx, f.apply.ShownWith(f.apply.Report)) }); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{fmt.Sprintf("/runs/%d", f.journal.ID()), "/gates", "/"} {
		text, err := io.ReadAll(f.get(path, "").Body)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "chant approve") || !strings.Contains(string(text), "this version does not enforce: identity.gates.pr-apply") {
			t.Errorf("%s has a line that opens nothing, or does not say why:\n%s", path, text)
		}
	}
}

// The page of a failed run links to the later run that continued it.
func TestTheRunPageLeadsToALaterRun(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}}, nil)
	f.start("net")
	f.settle("net", run.Outcome{Error: "the disk is full"})
	f.over()
	if html := f.page(); !strings.Contains(html, ` data-every="15" defer>`) || strings.Contains(html, "Open the later run") {
		t.Error("the page of a run that failed does not look whether it was taken up, or says so already")
	}
	first := f.journal
	f.journal = storage.New(f.db, time.Now).NewJournal(engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 7}, "prod", "")
	f.over()
	later := f.journal.ID()
	f.journal = first
	if html := f.page(); !strings.Contains(html, fmt.Sprintf(`There is a later run of this environment. <a href="/runs/%d">Open the later run</a>.`, later)) || strings.Contains(html, "follow.js") || strings.Contains(html, "chant apply") {
		t.Errorf("the page does not lead to the later run:\n%s", html)
	}
}

// The page of a failed run says how to resume it, as its note does.
func TestTheRunPageOfAFailedRunSaysHowItGoesOn(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}}, nil)
	f.start("net")
	if html := f.page(); strings.Contains(html, "chant apply") {
		t.Error("a run that goes on asks for another one")
	}
	f.settle("net", run.Outcome{Error: "the disk is full"})
	f.over()
	if html, want := f.page(), "It is not retried automatically: comment <code>chant apply</code> to try again."; !strings.Contains(html, want) {
		t.Errorf("the page of the run lacks %q", want)
	}
}

// The row of a gated wave that finished stays while the next one runs.
func TestTheRunPageShowsHowEachGatedWaveStandsWhileItRuns(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}, {"app"}, {"edge"}}, map[string][]string{"app": {"net"}, "edge": {"app"}})
	f.apply.Op, f.apply.Policy.Env.Gate, f.apply.Policy.Env.WaveGate = "green-1", "pr-apply", "release"
	f.apply.Report.Gate, f.apply.Report.Approval.ApprovedBy, f.apply.State.Via = "pr-apply", []string{"github:alice"}, "merges"
	f.start("net")
	f.settle("net", run.Outcome{})
	for _, name := range []string{"app", "edge"} {
		if err := f.apply.State.HoldBack(name, nil); err != nil {
			t.Fatal(err)
		}
	}
	second, err := run.New(run.Config{Env: "prod", Waves: [][]string{{}, {"app"}}, Units: []run.Unit{{Member: "app", Component: "app", Phase: "deploy", Step: "terraform-apply"}}})
	if err != nil {
		t.Fatal(err)
	}
	if err := second.Start("app"); err != nil {
		t.Fatal(err)
	}
	asked := applying.Opened{Gate: "release-wave-2", Digest: digest.Digest{}}
	wave := applygates.Gate{Kind: applygates.Wave, Op: f.apply.Op, Name: asked.Gate, Number: 2, State: applygates.Open, Approval: applygates.Approval{By: []string{"github:bob"}}}
	f.apply.Gates = applying.GateList{{Gate: wave, Later: 1}}
	f.apply.Later = []*applying.Pass{{Wave: 2, State: second, Opened: []applying.Opened{asked}, ApprovedBy: []string{"github:bob"}, Set: &planning.PlanSet{}}}
	f.save()
	html := f.page()
	row := func(wave int, status, gate, decided, end string) string {
		if decided == "" {
			decided = `<span class="none">–</span>`
		}
		return fmt.Sprintf(`<tr><td class="number" data-label="wave">%d</td><td>%s</td><td><code>green-1 %s</code></td><td class="words">%s</td><td><span class="none">–</span></td><td class="words">%s</td></tr>`, wave, status, gate, decided, end)
	}
	pill := func(tone, status string) string {
		return fmt.Sprintf(`<span class="status %s">%s</span>`, tone, status)
	}
	for _, want := range []string{
		row(1, pill("good", "applied"), "pr-apply", "the merges&#39; approvals, by alice", "net "+pill("good", "applied")),
		row(2, pill("busy", "running"), "release-wave-2", "its gate, by bob", "app "+pill("busy", "running")),
		row(3, pill("idle", "not started"), "release-wave-3", "", "edge "+pill("wait", "held back")),
		`>wave 2 · running</text>`,
	} {
		if !strings.Contains(html, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

// Each forge has its own form of a pull request's URL.
func TestAPullRequestIsLinkedWhereItsForgeHasIt(t *testing.T) {
	t.Parallel()
	for kind, want := range map[engine.ForgeKind]string{
		engine.GitHub: "https://x/acme/infra/pull/12", engine.GitLab: "https://x/acme/infra/-/merge_requests/12", engine.Forgejo: "https://x/acme/infra/pulls/12",
	} {
		repo := store.Repo{Repo: engine.Repo{Instance: engine.Instance{Kind: kind, Host: "x"}}, HTMLURL: "https://x/acme/infra"}
		if got := pullURL(repo, 12); got != want {
			t.Errorf("on %s it is %q, want %q", kind, got, want)
		}
	}
	if got := pullURL(store.Repo{}, 12); got != "" {
		t.Errorf("a repository whose page is not known is linked as %q", got)
	}
}
