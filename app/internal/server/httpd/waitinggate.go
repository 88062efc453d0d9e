package httpd

import (
	"errors"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/sql/store"
)

// waitingGate is a gate in a list, with what identifies it in the API.
type waitingGate struct {
	pages.Gate

	at    store.RunTarget
	kind  api.GateKind
	runID int64 // 0 unless a run waits

	repo     store.Repo
	audience audience
}

func (s shownRun) waitingAs(kind api.GateKind) (gates []waitingGate) {
	closed := applying.ClosedGates(s.a)
	for _, g := range s.waits() {
		gates = append(gates, waitingGate{Gate: g, at: s.row.RunTarget, kind: kind, runID: s.row.ID, repo: s.repo, audience: s.audience(closed, g.Name)})
	}
	return gates
}

// gateReader finds the gates that pull requests, runs and repairs wait at.
type gateReader struct {
	catalog *catalog
	facts   *storage.Facts
	repos   store.Repos
	signIn  *signin.Service
}

// waiting returns the gates that the newest runs and repairs wait at. It reads the whole state of only those runs.
func (gr *gateReader) waiting(r *http.Request, served []store.Repo, newest []storage.ListedRun) ([]waitingGate, error) {
	repos := map[string]store.Repo{}
	for _, repo := range served {
		repos[repo.Key()] = repo
	}
	newest = slices.DeleteFunc(slices.Clone(newest), func(n storage.ListedRun) bool { return repos[n.RepoKey].ID == 0 })
	runs := slices.DeleteFunc(slices.Clone(newest), func(n storage.ListedRun) bool { return !n.Waits })
	pulls, err := gr.catalog.gatePulls(r.Context(), repos, runs...)
	if err != nil {
		return nil, err
	}
	ids, gates := make([]int64, len(runs)), make([][]waitingGate, len(runs))
	for i, n := range runs {
		ids[i] = n.ID
	}
	lapses, err := gr.lapsesOf(r.Context(), runs)
	if err != nil {
		return nil, err
	}
	err = gr.facts.EachRun(r.Context(), ids, func(run hosting.Run) {
		i := slices.Index(ids, run.ID)
		run = lapses[run.ID].In(run)
		shown := shownRun{row: runs[i].Run, repo: repos[runs[i].RepoKey], a: run.Apply, rep: reportOf(run), url: runURL(run.ID), pulls: pulls[run.ID]}
		shown.hasButtons = gr.hasSignIn(shown.repo)
		gates[i] = shown.waitingAs(api.RunGate)
	})
	repairs, repairsErr := gr.waitingRepairs(r.Context(), repos, newest)
	return append(slices.Concat(gates...), repairs...), errors.Join(err, repairsErr)
}
