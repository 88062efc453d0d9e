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
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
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
	client := stagetest.NewClient(t, h.remote)
	h.reader = &Reader{
		Stage: &stage.Stage{Dir: t.TempDir(), NewID: rand.Text, Fault: func(_ context.Context, err error) string { return err.Error() }},
		Open: func(context.Context, string) (*repository.Client, error) {
			return &repository.Client{Clone: client.Clone, Ledger: client.Ledger, DefaultBranch: "main"}, nil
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
			board := mergestatus.Derive(mergestatus.Facts{Roots: env.Facts()})
			for i, r := range env.Roots {
				rows = append(rows, fmt.Sprintf("%s #%d%s %s", r.Name, r.Applied.Pull, map[bool]string{true: "?"}[r.Applied.Unsure], board.Roots[i].State))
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

func TestARootHasTheMergesOfItsInputsAndOfItsOldName(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	h.merge(record.Merge{Changed: []string{"net"}, Readers: []string{"app"}})
	h.merge(record.Merge{Changed: []string{"zones"}})
	h.apply(0, 2)
	h.shows("app #1 up-to-date, dns #0 not-applied, net #1 up-to-date")
	h.merge(record.Merge{Changed: []string{"zones"}})
	h.merge(record.Merge{Status: "nothing", Renamed: map[string]string{"zones": "dns"}})
	h.shows("app #1 up-to-date, dns #2 pending, net #1 up-to-date")
	h.apply(2, 4)
	h.shows("app #1 up-to-date, dns #3 up-to-date, net #1 up-to-date")
}
