package stepref

import (
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// PhasePrefix is put before the name of a phase where a read otherwise has the name of a component.
const PhasePrefix = "@"

// Vars picks the vars object out of a resolved step.
func Vars(values map[string]digest.Value) map[string]digest.Value {
	vars := map[string]digest.Value{}
	v := values["vars"]
	for _, key := range v.Keys() {
		vars[key] = v.Get(key)
	}
	return vars
}

// Resolve replaces a step's references by their values, and returns the reads that have none. It reports a read of
// a phase as a read of the component PhasePrefix+phase.
func Resolve(step project.Step, in project.Inputs) (map[string]digest.Value, []project.Read, error) {
	values, missing, err := project.Resolve(step, in)
	for i, read := range missing {
		if read.Source == project.FromPhase {
			missing[i].Source = project.FromOutput
			missing[i].Component = PhasePrefix + read.Component
		}
	}
	return values, missing, err
}

// ResolveEnv is Resolve with only an environment's name and variables, so no output has a value.
func ResolveEnv(step project.Step, env project.Env) (map[string]digest.Value, []project.Read, error) {
	return Resolve(step, project.Inputs{Env: env.Name, Vars: env.Vars})
}
