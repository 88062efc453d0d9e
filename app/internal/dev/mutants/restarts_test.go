//go:build e2e || soak

package mutants

const soundnessPackage = "./app/internal/e2e/soundness"

// restarts break what keeps a step from running twice, and what is shown after a fault.
var restarts = []mutant{
	{name: "a step on another machine stops nothing", function: "mayOverlap", old: "step.Machine != a.Machine", new: "false", killers: "./engine/rootstate", run: "TestAStepOnAnotherMachine"},
	{name: "a lock that the lost step did not take is trusted", function: "mayOverlap", old: "p.Locks && step.Locks", new: "p.Locks", killers: "./engine/rootstate", run: "TestAStepOnAnotherMachine"},
	{name: "the empty plan of a revert ends a lost step", function: "lost", old: "p.Empty && sameCode", new: "p.Empty", killers: "./engine/rootstate", run: "TestAStepOnAnotherMachine"},
	{name: "an interrupted create is repeated unasked", function: "lost", old: "p.Once ||", new: "false ||", killers: "./engine/rootstate", run: "TestAnInterruptedStep"},
	{name: "a root starts beside a lost step that reads it", function: "stopUpstreamOfLost", old: "stop.Started == a.Commit", new: "true", killers: "./engine/rootstate", run: "TestALostStepStops"},
	{name: "a request releases a step that nobody was told about", function: "ReleaseLost", old: "step.Lost &&", new: "true &&", killers: "./engine/rootstate", run: "TestARequestReleasesOnly"},
	{name: "a wave starts after the lease is gone", function: "fetch", old: "ex.lease.Verify(ctx)", new: "ex.lease.Live()", killers: "./app/internal/e2e/stages", run: "TestALostLeaseStops"},
	{name: "a stopping server starts its next root", function: "stop", old: "cancel(errStopping)", new: "_ = cancel", killers: soundnessPackage, run: "TestAStoppingServerServes"},
	{name: "an unseen success stays unknown", function: "confirmUnknown", old: "root.Outcome == record.OutcomeUnknown", new: "false", killers: soundnessPackage, run: "TestAnApplyThatNobodySawSucceed"},
	{name: "a restored run ignores the ledger", function: "catchUp", old: "recorded.Ended && open", new: "recorded.Ended && open && false", killers: soundnessPackage, run: "TestARestoredDatabase"},
}
