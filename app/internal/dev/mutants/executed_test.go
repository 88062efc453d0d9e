//go:build e2e || soak

package mutants

// executed break the executor, component gates and the inputs of step kinds.
var executed = []mutant{
	{
		name: "executor: a closed gate holds nothing", function: "hold",
		old: "} else if !open {", new: "} else if !open && held {", killers: "./app/cli", run: "TestComponentGatesHold",
	},
	{
		name: "apply: a last gate does not hold dependents", function: "gatesBefore",
		old: "trailingGates(a, c.Dependencies())", new: "trailingGates(a, nil)", killers: "./app/cli", run: "TestComponentGatesHold",
	},
	{
		name: "apply: a commit is recorded before its last gate opens", function: "lastGates",
		old: "open = open && ok", new: "_ = ok", killers: "./app/internal/e2e/stages", run: "TestAComponentGate",
	},
	{
		name: "kinds: a changed input selects nothing", function: "changes",
		old: "ownFileChanged || s.StepTouched(c, files)", new: "ownFileChanged", killers: "./app/cli", run: "TestAChangedInputSelects",
	},
	{
		name: "kinds: a step's files are not part of its source", function: "InputsOf",
		old: "return project.Root{}, step.Files", new: "return project.Root{}, nil", killers: "./app/cli", run: "TestAnApprovalIsForAStepsFiles",
	},
}
