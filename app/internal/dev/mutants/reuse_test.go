//go:build e2e || soak

package mutants

const (
	driverPackage = "./engine/drivers/terraform"
	plansPackage  = "./engine/plans/terraform"
	reliesOnRead  = "TestOnlyAPlanOfAPullRequestReliesOnAnEarlierRead"
	reusesParts   = "TestThePartsOfASharedPlanAreReused"
)

// reusing break the rules for plans that rely on an earlier read of the cloud.
var reusing = []mutant{
	{name: "reuse: the apply skips its refresh", function: "mayReuse", old: "accepted && r.TF.Target.PlanOnly &&", new: "(accepted || true) &&", killers: "./app", run: reliesOnRead},
	{name: "reuse: a plan that can be applied skips its refresh", function: "mayReuse", old: "r.TF.Target.PlanOnly &&", new: "", killers: driverPackage, run: "TestARecentRead"},
	{name: "reuse: a read never expires", function: "mayReuse", old: "r.Now().Sub(readAt) < maxAge", new: "true", killers: driverPackage, run: "TestARecentRead"},
	{name: "reuse: drift does not need a refresh", function: "Plan", old: "last != nil && last.Clean()", new: "last != nil && (last.Clean() || true)", killers: driverPackage, run: "TestARecentRead"},
	{name: "reuse: a plan outlives the drift that another found", function: "ReusePlan", old: "last.Drift != stored.Drift", new: "false", killers: driverPackage, run: "TestARecentRead"},
	{name: "reuse: a refresh serves another state", function: "refreshKey", old: "stored.String()", new: "stored.String()[:0]", killers: driverPackage, run: "TestNothingIsReused"},
	{name: "reuse: a refresh serves another provider configuration", function: "refreshKey", old: ", r.valuesOf(providers.Variables)", new: "", killers: driverPackage, run: "TestNothingIsReused"},
	{name: "reuse: a plan outlives its policy", function: "planKey", old: "range t.Checks", new: "range t.Checks[:0]", killers: driverPackage, run: "TestNothingIsReused"},
	{name: "reuse: a plan outlives a remote state", function: "remoteStatesUnchanged", old: "len(stored) == 0", new: "true", killers: driverPackage, run: "TestAReusedPlanHasRead"},
	{name: "reuse: a plan shows a stale value", function: "planWithoutRefresh", old: "last.Suffices(made.JSON) &&", new: "", killers: driverPackage, run: "TestAValueThatOnlyTheProviderSets"},
	{name: "reuse: plans do not wait for one refresh", function: "awaitRefresh", old: "!busy ||", new: "!busy || true ||", killers: driverPackage, run: "TestPlansWaitForOneRefresh"},
	{name: "reuse: a deleted object is no drift", function: "driftOf", old: "after.IsNull() ||", new: "", killers: plansPackage},
	{name: "reuse: a fork shares its refresh", function: "reuseOf", old: "if change.Fork {", new: "if false {", killers: "./app", run: reliesOnRead},
	{name: "reuse: chant plan does not refresh", function: "reuseOf", old: "request.Again ||", new: "", killers: "./app", run: reliesOnRead},
	{name: "reuse: reopening does not refresh", function: "reuseOf", old: "|| reopened {", new: "|| reopened && false {", killers: "./app", run: reliesOnRead},
	{name: "reuse: a plan serves other credentials", function: "reuseFor", old: "identity, o.Reuse.Fork", new: "identity[:0], o.Reuse.Fork", killers: soundnessPackage, run: reusesParts},
	{name: "reuse: a reused plan is masked twice", function: "compose", old: " && !m.planned.Planned.Reused", new: "", killers: soundnessPackage, run: reusesParts},
}
