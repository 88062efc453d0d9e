//go:build e2e || soak

package mutants

// readers break the guards of plans that are made with an upstream's planned outputs.
var readers = []mutant{
	{
		name: "overlay: an approval does not bind its values", function: "otherEffects",
		old: "otherInputs(then, now, pending)", new: `""`, killers: "./engine/cover",
	},
	{
		name: "overlay: a revoked approval vouches for a value", function: "showingInputs",
		old: `m.objection(member).Status == ""`, new: "true", killers: "./engine/cover",
	},
	{
		name: "overlay: the apply does not know the real values", function: "Side",
		old: ".WithInputs(inputs)", new: ".WithInputs(map[string]map[string]string{\"\": inputs[\"\"]})",
		killers: "./app/internal/e2e/soundness", run: "TestAReaderWaitsForAValueThatWasApprovedWithoutIt", slow: true,
	},
	{
		name: "overlay: a reader is not planned again", function: "hold",
		old: "ex.Tasks[name].overlaid()", new: "false",
		killers: "./app/internal/e2e/soundness", run: "TestReadersOfAKnownOutputNeedOneApproval", slow: true,
	},
	{
		name: "overlay: a secret is supplied", function: "plannedOutputs",
		old: "value.String() == o.After.String()", new: "true",
		killers: "./engine/drivers/terraform", run: "TestAReaderIsPlannedWithPlannedOutputs", slow: true,
	},
	{
		name: "overlay: a block may read another state", function: "checkOverlays",
		old: `textAt(read.Get("config"), "path") != want.Path`, new: `textAt(read.Get("config"), "path") == "" && want.Path == ""`,
		killers: "./engine/drivers/terraform", run: "TestAReaderIsPlannedWithPlannedOutputs", slow: true,
	},
	{
		name: "overlay: a closed round covers its readers", function: "roundCovers",
		old:     "v, approved, err := ex.asker().approvedAt(ctx, snap, g, p.Set)",
		new:     "v, _, err := ex.asker().approvedAt(ctx, snap, g, p.Set); v.Open = true; approved := p.Set.Side()",
		killers: "./app/internal/e2e/soundness", run: "TestAReaderOfARevokedRoundWaits", slow: true,
	},
}
