package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// strategy has the decisions in which the two values of applyBy differ. An apply as a whole starts only if every
// root may start. An apply by root starts each root that may, and records the others as stopped.
type strategy interface { //nolint:interfacebloat // it lists every difference between the two
	// checkInput refuses an apply that lacks something that this strategy needs.
	checkInput(in ApplyInput) error
	// afterPlan ends the apply if its failed plans let no root start.
	afterPlan(a *Apply)
	// isRetry reports whether a user has asked to try the commit's failed roots again.
	isRetry(a *Apply, in ApplyInput, snap *ledger.Snapshot, env rootstate.Env, news rootstate.News) (bool, error)
	// authorise finds the approvals of the main plan, and starts or ends the apply.
	authorise(ctx context.Context, rn *runner) error
	// stop acts on the roots that may not start.
	stop(a *Apply, stops rootstate.Stops)
	// needsApplyCredentials reports whether an authorised apply may change anything.
	needsApplyCredentials(a *Apply) bool
	// links returns what each root of a set has to wait for, or nil if the roots run wave by wave.
	links(a *Apply, set *planning.PlanSet) map[string]run.Links
	// withdrawn returns why a cancel or a revert keeps some steps from starting, or "".
	withdrawn(ex *execution, holds record.Holds, tasks []*executor.Task) string
	// recordedPlan returns the plan to store on the ledger with the apply's record.
	recordedPlan(a *Apply, snap *ledger.Snapshot) *planning.PlanSet
	// partFiles returns the ledger files that record an apply in which only some roots have finished.
	partFiles(a *Apply, snap *ledger.Snapshot, finished, behind []string, timestamp string) ([]ledger.File, error)
	// waveRow describes one gated wave for the report.
	waveRow(a *Apply, wave int, components []string) report.Wave
}

// ByRoot reports whether the apply's roots advance separately. Corrections and releases never do.
func (a *Apply) ByRoot() bool { return applygates.Scope{Env: a.Policy.Env, Path: a.path()}.ByRoot() }

func (a *Apply) strategy() strategy {
	if a.ByRoot() {
		return byRoot{}
	}
	return asWhole{}
}
