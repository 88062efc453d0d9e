package inventory

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

const when = "2026-01-01T00:00:00.000Z"

// history is a repository with the roots app, dns and net, where app reads net. Commit n is pull request n.
type history struct {
	t       *testing.T
	remote  string
	commits []string
	reader  *Reader
}

func newHistory(t *testing.T) *history {
	t.Helper()
	h := &history{t: t, remote: gittest.Bare(t)}
	files := stagetest.Readers(t, "off", "net", "app net", "dns")
	files["chant.workspace.json"] = []byte(`{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [{"name": "prod", "branch": "main", "applyOnMerge": true}]}}`)
	h.commits = []string{gittest.Write(t, h.remote, gittest.Commit{Branch: "main", Files: files})}
	site := stagetest.NewSite(t, h.remote)
	h.reader = &Reader{
		Stage: &stage.Stage{Dir: t.TempDir(), NewID: rand.Text, Fault: func(_ context.Context, err error) string { return err.Error() }},
		Open: func(context.Context, string) (*repository.Site, error) {
			return &repository.Site{Clone: site.Clone, Ledger: site.Ledger, DefaultBranch: "main"}, nil
		},
	}
	return h
}

func (h *history) record(files map[string][]byte) {
	gittest.Write(h.t, h.remote, gittest.Commit{Branch: ledger.Branch, Files: files})
}

func (h *history) merge(m record.Merge) {
	n := len(h.commits)
	h.commits = append(h.commits, gittest.Write(h.t, h.remote, gittest.Commit{Branch: "main"}))
	m.Commit, m.Base, m.PR, m.Env, m.Timestamp, m.Approval.Status = h.commits[n], h.commits[n-1], &n, "prod", when, "pending"
	h.record(map[string][]byte{record.MergePath("", "prod", m.Commit): m.JSON()})
}

func (h *history) apply(from, to int) {
	done := record.Apply{Env: "prod", Base: h.commits[from], Commit: h.commits[to], Via: record.ViaMerges, Timestamp: when}.JSON()
	h.record(map[string][]byte{record.GreenApplyPath("", "prod"): done, record.AppliesPath("", "prod", h.commits[to]): done})
}

// shows checks a reader that has seen the earlier states, and a new one.
func (h *history) shows(want string) {
	h.t.Helper()
	for _, reader := range []*Reader{h.reader, {Stage: h.reader.Stage, Open: h.reader.Open}} {
		repo, err := reader.Read(h.t.Context(), "", nil, nil)
		stagetest.Must(h.t, err)
		rows := repo.Problems
		for _, env := range repo.Envs {
			for _, r := range env.Roots {
				rows = append(rows, fmt.Sprintf("%s #%d%s %s", r.Name, r.Applied.Pull, map[bool]string{true: "?"}[r.Applied.Unsure], r.State))
			}
		}
		if got := strings.Join(rows, ", "); got != want {
			h.t.Fatalf("got  %s\nwant %s", got, want)
		}
	}
}

func TestRootsFollowTheLedger(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	h.shows("app #0 not-applied, dns #0 not-applied, net #0 not-applied")
	h.merge(record.Merge{Changed: []string{"net"}})
	h.shows("app #0 pending, dns #0 not-applied, net #0 pending")
	h.apply(0, 1)
	h.merge(record.Merge{Sources: map[string]string{"app": "hash"}}) // as earlier releases wrote it
	h.shows("app #0 pending, dns #0 not-applied, net #1 up-to-date")
	h.merge(record.Merge{Status: "nothing"})
	h.apply(1, 3)
	h.shows("app #2 up-to-date, dns #0 not-applied, net #1 up-to-date")

	h.merge(record.Merge{Changed: []string{"net"}})
	h.merge(record.Merge{Status: "plan-failed"}) // may be the revert of #4
	h.merge(record.Merge{Changed: []string{"dns"}})
	h.apply(3, 6)
	const last = "app #5? up-to-date, dns #6 up-to-date, net #5? up-to-date"
	h.shows(last)

	stagetest.Must(t, os.RemoveAll(h.remote))
	h.shows("Cannot fetch main or verify the ledger, so this page may be outdated., " + last)
}

func TestWhatARootWaitsFor(t *testing.T) {
	t.Parallel()
	stop := func(s record.Stop) func(*progress) {
		return func(p *progress) {
			p.view.Holds.Commit, p.view.Holds.Stopped = "new", map[string]record.Stop{"app": s, "removed": {Cause: record.NotApproved}}
		}
	}
	for want, edit := range map[string]func(*progress){
		"pending: waits for the apply to start":  func(p *progress) { p.view.Run = rootstate.Run{Commit: "old", Status: "failed"} },
		"pending: waits for CI to pass":          func(p *progress) { p.view.Green = "old" },
		"pending: waits for its apply job in CI": func(p *progress) { p.view.Settings.Execution = "ci" },
		"pending: waits for an apply, now that":  stop(record.Stop{Cause: record.Frozen}),
		"waiting: waits for someone to apply":    func(p *progress) { p.view.Settings.ApplyOnMerge = false },
		"waiting: waits for an approval":         stop(record.Stop{Cause: record.NotApproved}),
		"blocked: waits for net":                 stop(record.Stop{Cause: record.Dependency, By: "net"}),
		"blocked: waits for dev to apply":        stop(record.Stop{Cause: record.After, By: "dev"}),
		"blocked: waits for removed, because":    stop(record.Stop{Cause: record.NotStarted}),
		"failed: was cancelled":                  stop(record.Stop{Cause: record.Cancelled}),
		"failed: the environment's apply: why":   func(p *progress) { p.view.Run = rootstate.Run{Commit: "new", Status: "failed", Verdict: "why"} },
		"applying: ":                             func(p *progress) { p.view.Run = rootstate.Run{Commit: "new", Status: "running"} },
		"unknown: its applied commit lost":       func(p *progress) { p.view.Applied.Commit = "lost" },
		"frozen: frozen by alice":                func(p *progress) { p.view.Holds.Add(record.Hold{Cause: record.Frozen, By: "alice"}) },
	} {
		p := progress{
			Env: Env{Roots: []Root{{Name: "app"}}}, recent: map[string][]Merge{"app": {{Commit: "new", Pull: 1}}},
			view: rootstate.Overview{
				Env: rootstate.Env{Applied: &record.Apply{Commit: "old"}}, Line: rootstate.NewLine([]string{"new", "old"}), Settings: project.Env{ApplyOnMerge: true}, Green: "new",
			},
		}
		edit(&p)
		if r := p.roots()[0]; !strings.HasPrefix(string(r.State)+": "+r.Reason, want) || r.Applied.Pull != 0 || len(r.Pending) != 1 {
			t.Errorf("got %+v, want %s", r, want)
		}
	}
}
