//go:build e2e || soak

package mutants

// hooks let a root's hooks bring in code that nobody approved.
var hooks = []mutant{
	{name: "hooks write other configuration for the apply", function: "Run", old: `saved.File != ""`, new: "false", killers: "./engine/drivers/terraform", run: "TestHooksMustRepeat"},
	{name: "a hook's command is no source", function: "sourceV2", old: "root.Hooks.Any()", new: "false", killers: "./app/internal/stages/planning", run: "TestHooksAreSource"},
}
