//go:build e2e || soak

package mutants

// scoped are the mutants of environments and remote state.
var scoped = []mutant{
	{
		name: "environment: it applies every component", function: "Has",
		old: "e.Components == nil || e.Lists(component)", new: "true", killers: "./app/internal/stages/planning/selecting", run: "TestSelection",
	},
	{
		name: "environment: a move needs no approval", function: "bindTo",
		old: "NoChanges = false", new: "NoChanges = m.planned.Planned.NoChanges && true", killers: "./cmd/chant", run: "TestScripts/env_move",
	},
	{
		name: "remote state: it is not read again before the apply", function: "changedInputs",
		old: "return ex.Session.StaleStates(ctx, t.Ref, t.Set)", new: "return nil, nil", killers: "./cmd/chant", run: "TestScripts/remote_state_unmatched",
	},
	{
		name: "remote state: it is not read again at the end", function: "holdStaleReaders",
		old: "if !a.Passes().Complete() {", new: "if a != nil {", killers: "./cmd/chant", run: "TestScripts/remote_state$",
	},
}
