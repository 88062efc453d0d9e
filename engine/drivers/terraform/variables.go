package terraform

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// stepVariables is the file of the step's variables in a scratch directory.
const stepVariables = "step.tfvars"

// variables are the flags that give the root its values: its files, then the step's
// variables, which win. Those are in a file because arguments are limited in size and
// visible to other processes.
func (w *workdir) variables() ([]string, error) {
	var flags []string
	for _, file := range w.varFiles() {
		flags = append(flags, "-var-file="+filepath.FromSlash(file))
	}
	if w.stepVars == "" && len(w.t.Vars) > 0 {
		// In the base, since a file of the root may be a link to one that is not its own.
		config, err := composed.ReadConfig(w.base.FS(), []composed.Module{{Path: filepath.ToSlash(w.rel), Root: true}}, w.d.planner)
		if err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w", w.t.Root.Name, err))
		}
		if w.stepVars, err = config.Assignments(w.t.Vars); err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w; correct the step's \"vars\"", w.t.Root.Name, err))
		}
	}
	if w.stepVars == "" {
		return flags, nil
	}
	return append(flags, "-var-file="+filepath.Join(w.scratch, stepVariables)), replaceFile(w.private, stepVariables, []byte(w.stepVars))
}

// withEarlyVariables adds the variables to a command that does not plan. OpenTofu evaluates them in the
// backend, in module sources and in its encryption settings. Terraform evaluates const variables in module
// sources, and fewer of its commands accept the flags.
func (w *workdir) withEarlyVariables(args []string) []string {
	var commands []string
	switch {
	case w.rereadsVariables():
		commands = []string{"init", "show", "validate", "console", "state", "workspace", "output", "untaint", "force-unlock", "providers"}
	case len(w.config.Const) > 0:
		commands = []string{"init", "show", "validate", "console", "state", "providers"}
	}
	if !slices.Contains(commands, args[0]) {
		return args
	}
	words := 1
	if args[0] == "state" || args[0] == "workspace" || args[0] == "providers" {
		words = 2
	}
	return slices.Concat(args[:words], w.earlyVars, args[words:])
}

// constants is a variable file with the values that the const variables have in a plan.
func (w *workdir) constants(plan digest.Value) []byte {
	values := map[string]digest.Value{}
	for _, name := range w.config.Const {
		values[name] = plan.Get("variables").Get(name).Get("value")
	}
	return []byte(digest.ObjectOf(values).String())
}

// variablesAgain are the flags that an apply needs besides the saved plan, which does not
// hold ephemeral values.
func (w *workdir) variablesAgain() ([]string, error) {
	if !w.rereadsVariables() && !w.config.HasEphemeral() {
		return nil, nil
	}
	return w.variables()
}

// denyStoredVariables denies a plan for each variable that cannot get its value from the apply credentials.
func (w *workdir) denyStoredVariables(p *engine.Planned) {
	if p.NoChanges {
		return
	}
	effect := "the apply would use the plan's value"
	if w.rereadsVariables() {
		effect = "the apply would refuse its own value"
	}
	for _, name := range w.t.DifferingVars {
		if v, declared := w.config.Variables[name]; declared && !v.Ephemeral {
			p.Deny(plans.StoredVariableRule, 1, fmt.Sprintf(
				"TF_VAR_%s differs between the plan and apply credentials, and %s. Give both the same value, or make the variable ephemeral if only providers, provisioners and write-only arguments use it.", name, effect))
		}
	}
}
