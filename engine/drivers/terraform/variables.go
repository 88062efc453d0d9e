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
func (r *runner) variables() ([]string, error) {
	var flags []string
	for _, file := range r.varFiles() {
		flags = append(flags, "-var-file="+filepath.FromSlash(file))
	}
	if r.stepVars == "" && len(r.target.Vars) > 0 {
		// In the base, since a file of the root may be a link to one that is not its own.
		config, err := composed.ReadConfig(r.base.FS(), []composed.Module{{Path: filepath.ToSlash(r.rel), Root: true}}, r.planner)
		if err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w", r.target.Root.Name, err))
		}
		if r.stepVars, err = config.Assignments(r.target.Vars); err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w; correct the step's \"vars\"", r.target.Root.Name, err))
		}
	}
	if r.stepVars == "" {
		return flags, nil
	}
	return append(flags, "-var-file="+filepath.Join(r.scratch, stepVariables)), replaceFile(r.private, stepVariables, []byte(r.stepVars))
}

// withEarlyVariables adds the variables to a command that does not plan. OpenTofu evaluates them in the
// backend, in module sources and in its encryption settings. Terraform evaluates const variables in module
// sources, and fewer of its commands accept the flags.
func (r *runner) withEarlyVariables(args []string) []string {
	var commands []string
	switch {
	case r.rereadsVariables():
		commands = []string{"init", "show", "validate", "console", "state", "workspace", "output", "untaint", "force-unlock", "providers"}
	case len(r.config.Const) > 0:
		commands = []string{"init", "show", "validate", "console", "state", "providers"}
	}
	if !slices.Contains(commands, args[0]) {
		return args
	}
	words := 1
	if args[0] == "state" || args[0] == "workspace" || args[0] == "providers" {
		words = 2
	}
	return slices.Concat(args[:words], r.earlyVars, args[words:])
}

// constants is a variable file with the values that the const variables have in a plan.
func (r *runner) constants(plan digest.Value) []byte {
	values := map[string]digest.Value{}
	for _, name := range r.config.Const {
		values[name] = plan.Get("variables").Get(name).Get("value")
	}
	return []byte(digest.ObjectOf(values).String())
}

// variablesAgain are the flags that an apply needs besides the saved plan, which does not
// hold ephemeral values.
func (r *runner) variablesAgain() ([]string, error) {
	if !r.rereadsVariables() && !r.config.HasEphemeral() {
		return nil, nil
	}
	return r.variables()
}

// denyStoredVariables denies a plan for each variable that cannot get its value from the apply credentials.
func (w *workdir) denyStoredVariables(p *engine.Planned) {
	if p.NoChanges {
		return
	}
	effect := "the apply would use the plan's value"
	if w.tf.rereadsVariables() {
		effect = "the apply would refuse its own value"
	}
	for _, name := range w.tf.target.DifferingVars {
		if v, declared := w.tf.config.Variables[name]; declared && !v.Ephemeral {
			p.Deny(plans.StoredVariableRule, 1, fmt.Sprintf(
				"TF_VAR_%s differs between the plan and apply credentials, and %s. Give both the same value, or make the variable ephemeral if only providers, provisioners and write-only arguments use it.", name, effect))
		}
	}
}
