package sandbox

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
)

// StepVariables is the file of the step's variables in a scratch directory.
const StepVariables = "step.tfvars"

// VariableFlags returns the flags that set the root's variables: its var files, and then the step's values,
// which override them. Those go in a file, because arguments are limited in size and visible to other processes.
func (r *Runner) VariableFlags() ([]string, error) {
	var flags []string
	for _, file := range r.VarFiles() {
		flags = append(flags, "-var-file="+filepath.FromSlash(file))
	}
	if r.StepVars == "" && len(r.Target.Vars) > 0 {
		// Read the whole checkout (Base), because a file of the root may be a link out of the root's own directories.
		config, err := composed.ReadConfig(r.Base.FS(), []composed.Module{{Path: filepath.ToSlash(r.Rel), Root: true}}, r.Planner)
		if err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w", r.Target.Root.Name, err))
		}
		r.StepVars, err = config.Assignments(r.Target.Vars)
		if err != nil {
			return nil, engine.Tell(fmt.Errorf("planning root %s: %w; correct the step's \"vars\"", r.Target.Root.Name, err))
		}
	}
	if r.StepVars == "" {
		return flags, nil
	}
	return append(flags, "-var-file="+filepath.Join(r.Scratch, StepVariables)), safefile.Replace(r.Private, StepVariables, []byte(r.StepVars))
}

// withEarlyVariables adds the variables to a command that does not plan. OpenTofu evaluates them in the
// backend, in module sources and in its encryption settings. Terraform evaluates const variables in module
// sources, and fewer of its commands accept the flags.
func (r *Runner) withEarlyVariables(args []string) []string {
	var commands []string
	switch {
	case r.RereadsVariables():
		commands = []string{"init", "show", "validate", "console", "state", "workspace", "output", "untaint", "force-unlock", "providers"}
	case len(r.RootConfig.Const) > 0:
		commands = []string{"init", "show", "validate", "console", "state", "providers"}
	}
	if !slices.Contains(commands, args[0]) {
		return args
	}
	words := 1
	if args[0] == "state" || args[0] == "workspace" || args[0] == "providers" {
		words = 2
	}
	return slices.Concat(args[:words], r.EarlyVars, args[words:])
}

// Constants returns a JSON variable file with a plan's values of the variables that are declared const.
func (r *Runner) Constants(plan digest.Value) []byte {
	values := map[string]digest.Value{}
	for _, name := range r.RootConfig.Const {
		values[name] = plan.Get("variables").Get(name).Get("value")
	}
	return []byte(digest.ObjectOf(values).String())
}

// ApplyVariableFlags returns the variable flags that an apply needs besides the saved plan, which has no
// ephemeral values.
func (r *Runner) ApplyVariableFlags() ([]string, error) {
	if !r.RereadsVariables() && !r.RootConfig.HasEphemeral() {
		return nil, nil
	}
	return r.VariableFlags()
}

// VarFiles returns the root's variable files, relative to the directory that Terraform runs in.
func (r *Runner) VarFiles() []string {
	files := slices.Clone(r.Target.Root.VarFiles)
	if !r.IsUnit() {
		return files
	}
	for i, file := range files {
		files[i], _ = filepath.Rel(r.Rel, filepath.Join(r.Wrapper.Dir(), file)) // both are in the worktree
	}
	return files
}
