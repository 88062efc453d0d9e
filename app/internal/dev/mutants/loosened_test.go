//go:build e2e || soak

package mutants

// loosened break the limits of the rules that spare an approval or a failed plan.
var loosened = []mutant{
	{name: "loosened: a restored database is the same object", function: "Mask", old: "case identifies(name):", new: "case false:", killers: "./engine/cover", run: "TestComputedOldValues"},
	{name: "loosened: an ID in a computed value is ignored", function: "AttributeWithout", old: "return identity(v)", new: "return digest.Value{}", killers: "./engine/cover", run: "TestComputedOldValues"},
	{name: "loosened: an argument changed by hand is ignored", function: "Mask", old: `!isTrue(a.Get("optional"))`, new: "true", killers: "./engine/cover", run: "TestComputedOldValues"},
	{name: "loosened: a destroy ignores computed values", function: "replacements", old: "action == changeset.Replace", new: "action != changeset.Create", killers: "./engine/cover", run: "TestComputedOldValues"},
	{name: "loosened: an update overwrites a sensitive value unseen", function: "comparedPart", old: "&& !overwritesUnseen", new: "&& (!overwritesUnseen || true)", killers: "./engine/cover", run: "TestAnUpdateIgnoresOnly"},
	{name: "loosened: an update ignores an argument", function: "recomputed", old: "arguments.Get(name).IsAbsent() &&", new: "", killers: "./engine/cover", run: "TestAnUpdateIgnoresOnly"},
	{name: "loosened: any object without an ID is the same", function: "sameStableValues", old: "then.stable == now.stable", new: "true", killers: "./engine/cover", run: "TestComputedOldValues"},
	{name: "loosened: a released hash is lost", function: "Has", old: "s.hasResource(isStable)", new: "false", killers: "./engine/cover", run: "TestReleasedApprovalsOfAReplacement"},
	{name: "loosened: a smaller plan is a refreshed one", function: "Refreshed", old: "!coversAgain(fresh, approved, m.Member)", new: "false", killers: "./engine/cover", run: "TestARefreshedPlan"},
	{name: "loosened: a gate opens for another object", function: "beforeRefresh", old: "!cover.Refreshed(approved, q.Plan.Side)", new: "approved.Doc == nil", killers: "./app/internal/e2e/stages", run: "TestAGateOpensAlthough"},
	{name: "loosened: a conflict in an input is planned", function: "readsAny", old: "s.HasInputAmong(files)", new: "false", killers: "./app/internal/stages/planning", run: "TestWhichConflicts"},
	{name: "loosened: a conflict in the owners is planned", function: "readsAny", old: "|| declares ||", new: "|| declares && false ||", killers: "./app/internal/stages/planning", run: "TestWhichConflicts"},
	{name: "loosened: a conflict in a removed root is planned", function: "checkConflicts", old: "merged, in.BaseTip, in.Head", new: "merged", killers: "./app/internal/stages/planning", run: "TestWhichConflicts"},
	{name: "loosened: an approval survives a conflict in an input", function: "Reads", old: "r.inputs[member].Touched(files)", new: "false", killers: "./app/internal/e2e/stages", run: "TestAnApprovalAndAConflict"},
	{name: "loosened: resolving a conflict makes no author", function: "OnlyMerges", old: "len(conflicts) == 0", new: "len(conflicts) >= 0", killers: "./engine/drivers/git", run: "TestResolvingAConflict"},
	{name: "loosened: moved resources are a new root", function: "MayHaveMoved", old: "shareAny(old.Addresses, addresses)", new: "false", killers: "./app/internal/stages/planning/statecheck", run: "TestWhichDeletedFiles"},
	{name: "loosened: a moved unit is a new root", function: "mayBeSameFile", old: "!hasCode ||", new: "false ||", killers: "./app/internal/stages/planning/statecheck", run: "TestWhichDeletedFiles"},
}
