//go:build e2e || soak

package mutants

// readers break the guards of plans that are made with an upstream's planned outputs.
var readers = []mutant{
	{
		name: "overlay: an approval does not bind its values", function: "otherEffects",
		old: "otherInputs(then, now, pending)", new: `""`, killers: "./engine/cover",
	},
	{
		name: "an approval does not bind what reaches a provisioner", function: "approvesInput",
		old: "return then.Hash == in.Hash", new: "return true", killers: "./engine/cover",
	},
	{
		name: "a hidden old value matches any other", function: "sameHiddenBefore",
		old: "return then.Before == now.Before", new: "return true", killers: "./engine/cover",
	},
	{
		name: "overlay: a revoked approval vouches for a value", function: "showingInputs",
		old: `m.objection(member).Status == ""`, new: "true", killers: "./engine/cover",
	},
	{
		name: "overlay: the apply does not know the real values", function: "Side",
		old: ".WithInputs(inputs)", new: ".WithInputs(map[string]map[string]string{\"\": inputs[\"\"]})",
		killers: "./app/internal/e2e/soundness", run: "TestAReaderWaitsForAValueThatWasApprovedWithoutIt",
	},
	{
		name: "overlay: a reader is not planned again", function: "hold",
		old: "ex.Tasks[name].overlaid()", new: "false",
		killers: "./app/internal/e2e/soundness", run: "TestReadersOfAKnownOutputNeedOneApproval",
	},
	{
		name: "overlay: a revoked output reaches its readers", function: "revokedOutputs",
		old: "!slices.Contains(Readers(m), root)", new: "!slices.Contains(m.Changed, root)", killers: rootRules, run: "TestARevokedOutputVoids",
	},
	{
		name: "overlay: an author approves the readers", function: "Unapproved",
		old: "lists.Union(in.Members, m.Feeds)", new: "lists.Union(in.Members, nil)", killers: "./engine/applygates", run: "TestAMergeIsUnapprovedFor",
	},
	{
		name: "overlay: a merge does not record its readers", function: "Feeds",
		old: "len(e.Overlay) > 0", new: "len(e.Overlay) < 0",
		killers: "./app/internal/e2e/soundness", run: "TestAnAuthorDoesNotApproveTheReadersOfTheirOutput",
	},
	{
		name: "overlay: a secret is supplied", function: "plannedOutputs",
		old: "value.String() == o.After.String()", new: "true",
		killers: "./engine/drivers/terraform", run: "TestAReaderIsPlannedWithPlannedOutputs",
	},
	{
		name: "overlay: a block may read another state", function: "checkOverlays",
		old: `tfjson.TextAt(read.Get("config"), "path") != want.Path`, new: `tfjson.TextAt(read.Get("config"), "path") == "" && want.Path == ""`,
		killers: "./engine/drivers/terraform", run: "TestAReaderIsPlannedWithPlannedOutputs",
	},
	{
		name: "overlay: a closed round covers its readers", function: "roundCovers",
		old:     "v, approved, err := ex.asker().approvedAt(ctx, snap, g, p.Set)",
		new:     "v, _, err := ex.asker().approvedAt(ctx, snap, g, p.Set); v.Open = true; approved := p.Set.Side()",
		killers: "./app/internal/e2e/soundness", run: "TestAReaderOfARevokedRoundWaits",
	},
	{
		name: "preview: a stand-in matches any value", function: "filledFor",
		old: "return p.withTemplates(b)", new: "return p", killers: "./engine/cover",
	},
	{
		name: "preview: an output that was changed by hand counts", function: "addProduced",
		old: "(willApply || hashes[output] == terraform.OutputHash(value))", new: `(willApply || hashes[output] != terraform.OutputHash(value)+"-")`,
		killers: "./app/internal/e2e/scenarios", run: "TestAPreviewOutlastsAFreezeButNotAChangeByHand",
	},
	{
		name: "hotfix: it exempts a later merge", function: "exempts",
		old: "editedSince ||", new: "editedSince &&", killers: "./engine/rootstate",
	},
}
