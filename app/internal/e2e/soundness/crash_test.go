//go:build e2e || soak

package soundness_test

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/forges/forgetest"
)

// ended checks everything that must hold once an approved pull request has applied, whatever faults happened.
func (w *world) ended(pr *forgetest.Pull, value string) {
	w.t.Helper()
	w.holds("app", value)
	if n := w.tool.runs("apply"); n != 1 {
		w.t.Errorf("terraform applied %d times, want once", n)
	}
	merge := pr.MergeCommit()
	if got := w.applied("prod"); got != merge {
		w.t.Errorf("the ledger says %q was applied, want %q", got, merge)
	}
	if n := len(w.approvals(opOf(pr))); n != 1 {
		w.t.Errorf("%d approvals on the ledger, want one", n)
	}
	for _, dir := range []string{"_merges/prod/", "_applies/prod/"} {
		if files := w.onLedger(dir); len(files) != 1 || !strings.Contains(files[0], merge) {
			w.t.Errorf("%s holds %v, want one record, of %s", dir, files, merge)
		}
	}
	if lines := w.gateLines("green-" + merge[:12]); len(lines) > 0 {
		w.t.Errorf("the green gate was asked: %+v", lines)
	}
	w.idle()
	w.saidOnce(pr)
	w.server.stop()
	w.settled()
}

// saidOnce checks that nothing was posted twice.
func (w *world) saidOnce(pr *forgetest.Pull) {
	w.t.Helper()
	var people, notes int
	for _, c := range w.Repo.Comments(pr.Number) {
		switch {
		case c.Author == w.Alice:
			people++
		case strings.HasPrefix(c.Body, "<!-- chant-pr:prod -->"):
			notes++
		default:
			w.t.Errorf("an answer nobody asked for: %s", c.Body)
		}
	}
	if people != 1 || notes != 1 {
		w.t.Errorf("%d comments of alice and %d notes, want one each", people, notes)
	}
	w.statusesOnce(pr)
}

func (w *world) statusesOnce(pr *forgetest.Pull) {
	w.t.Helper()
	for _, sha := range []string{pr.Head(), pr.MergeCommit()} {
		last := map[string]string{}
		for _, s := range w.Repo.AllStatuses(sha) {
			said := fmt.Sprintf("%s %s %s", s.State, s.Description, s.TargetURL)
			if last[s.Context] == said {
				w.t.Errorf("%s on %s was set twice in a row: %s", s.Context, sha, said)
			}
			last[s.Context] = said
		}
	}
}

// settled checks that every delivery that the server acknowledged has exactly one outcome.
func (w *world) settled() {
	w.t.Helper()
	if n := w.count(`SELECT count(*) FROM deliveries WHERE state = 'pending'`); n != 0 {
		w.t.Errorf("%d deliveries have no outcome", n)
	}
	if n := w.count(`SELECT count(*) FROM comments WHERE outcome = 'received'`); n != 0 {
		w.t.Errorf("%d comments have no outcome", n)
	}
}
