//go:build e2e || soak

package mutants

const centralCases = "./app/internal/e2e/scenarios"

// central break the rules in the server's settings.
var central = []mutant{
	{
		name: "server: a typed name counts", function: "checkClaim",
		old: "f.Confirmed == nil, f.Confirmed(r)", new: "f.Confirmed == nil, f.Confirmed(r) || true", killers: "./engine/gate",
	},
	{
		name: "central: a name on the ledger counts", function: "checkCentral",
		old: "f.Confirmed == nil || !f.Confirmed(r)", new: "f.Confirmed == nil", killers: centralCases, run: "TestCentralRules/a_name_on_the_ledger",
	},
	{
		name: "central: a seal is not verified", function: "ReadConfirmed",
		old: "[]byte(confirmation(key, projectName, r))", new: "[]byte(r.Confirmation)", killers: centralCases, run: "TestCentralRules/a_name_on_the_ledger",
	},
	{
		name: "central: anyone's comment confirms an approval", function: "ReadCommented",
		old: " && s.isAccount(c.Author, r)", new: "", killers: centralCases, run: "TestCentralRules/the_forge_confirms",
	},
	{
		name: "central: an edited ledger applies", function: "Unenforceable",
		old: "found && err == nil", new: "found && err != nil", killers: centralCases, run: "TestCentralRules/an_edited_record",
	},
	{
		name: "central: a rename leaves the rule", function: "checkCentralRules",
		old: "if !lost {", new: "if !lost || owner != \"\" {", killers: centralCases, run: "TestCentralRules/a_renamed_environment",
	},
	{
		name: "central: a move that was never approved makes an owner", function: "withoutAwaited",
		old: "if has {", new: "if has && former == \"\" {", killers: centralCases, run: "TestCentralRules/undoing_a_refused_move",
	},
	{
		name: "central: the repository maps authors", function: "WithMapped",
		old: "final || ", new: "final && branch == \"\" || ", killers: centralCases, run: "TestCentralRules/the_review_rule",
	},
	{
		name: "central: the audit ignores the recorded rules", function: "policyOf",
		old: "earlier...), r.Central)", new: "earlier...), nil)", killers: centralCases, run: "TestCentralRules/the_audit_counts",
	},
}
