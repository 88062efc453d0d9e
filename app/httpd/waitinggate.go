package httpd

import (
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/sql/store"
)

// waitingGate is a gate in a list, with what identifies it in the API.
type waitingGate struct {
	web.Gate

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
