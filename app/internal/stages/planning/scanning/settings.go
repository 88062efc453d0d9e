package scanning

import (
	"encoding/json"
	"errors"
	"strconv"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// EnvSettingsPrefix starts the paths of the settings that a member gets from its environment.
const EnvSettingsPrefix = "env"

// SettingsOf returns a member's settings in an environment, and the files that declare it.
func (s *Scan) SettingsOf(envName, member string) (_ rootstate.Settings, files []string, _ error) {
	ref, found := s.Member(member)
	if !found {
		return nil, nil, nil
	}
	component, err := ref.Component.Node.ToValue()
	if err != nil {
		return nil, nil, err
	}
	env, declared := s.DeclaredEnv(envName)
	settings := rootstate.Settings{EnvSettingsPrefix: strconv.FormatBool(declared && env.Deploys(ref.Component))}
	flatten(settings, "component", component)
	if err := addEnvVars(settings, ref.Step(), env); err != nil {
		return nil, nil, err
	}
	if s.Roots[member] == nil {
		return settings, []string{ref.Component.File}, nil
	}

	root, files := s.Project.RootSettings(member)
	text, err := json.Marshal(root)
	if err != nil {
		return nil, nil, err
	}
	value, err := digest.Decode(text)
	flatten(settings, "root", value)
	return settings, append(files, ref.Component.File), err
}

// addEnvVars adds the values that a step gets from an environment's variables.
func addEnvVars(settings rootstate.Settings, step project.Step, env project.Env) error {
	with, _, withErr := project.Resolve(step, project.Inputs{Env: env.Name, Vars: env.Vars})
	without, _, withoutErr := project.Resolve(step, project.Inputs{Env: env.Name})
	read := rootstate.SettingsEdit{Before: rootstate.Settings{}, After: rootstate.Settings{}}
	flatten(read.Before, EnvSettingsPrefix, digest.ObjectOf(without))
	flatten(read.After, EnvSettingsPrefix, digest.ObjectOf(with))
	for _, path := range read.Paths() {
		settings[path] = read.After[path]
	}
	return errors.Join(withErr, withoutErr)
}

func flatten(into rootstate.Settings, path string, v digest.Value) {
	switch {
	case v.Kind() == digest.Object && v.Len() > 0:
		for _, key := range v.Keys() {
			flatten(into, path+"."+strconv.Quote(key), v.Get(key))
		}
	case v.Kind() == digest.Array && v.Len() > 0:
		for i := range v.Len() {
			flatten(into, path+"."+strconv.Itoa(i), v.At(i))
		}
	default:
		into[path] = v.String()
	}
}
