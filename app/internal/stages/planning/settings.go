package planning

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// fromEnv starts the paths of the settings that a member gets from its environment.
const fromEnv = "env"

// member finds one by its name. s may be nil.
func (s *scanned) member(name string) (_ StepRef, found bool) {
	if s == nil {
		return StepRef{}, false
	}
	ref, found := s.members()[name]
	return ref, found
}

func membersByName(p project.Project) map[string]StepRef {
	all := map[string]StepRef{}
	for _, c := range p.Components {
		for _, ref := range MembersOf(c) {
			all[ref.Member()] = ref
		}
	}
	return all
}

// nameOf returns the name under which s has a member of another commit.
func (s *scanned) nameOf(member string, in *scanned) string {
	if s.roots[member] != nil || in.roots[member] == nil {
		return member
	}
	return cmp.Or(s.rootWith(member, in.stateOf(member)), member)
}

// settingsOf returns a member's settings in an environment, and the files that declare it.
func (s *scanned) settingsOf(envName, member string) (_ rootstate.Settings, files []string, _ error) {
	ref, found := s.member(member)
	if !found {
		return nil, nil, nil
	}
	component, err := ref.Component.Node.ToValue()
	if err != nil {
		return nil, nil, err
	}
	env, declared := s.env(envName)
	settings := rootstate.Settings{fromEnv: strconv.FormatBool(declared && env.Deploys(ref.Component))}
	flatten(settings, "component", component)
	if err := addEnvVars(settings, ref.Step(), env); err != nil {
		return nil, nil, err
	}
	if s.roots[member] == nil {
		return settings, []string{ref.Component.File}, nil
	}

	root, files := s.project.RootSettings(member)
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
	flatten(read.Before, fromEnv, digest.ObjectOf(without))
	flatten(read.After, fromEnv, digest.ObjectOf(with))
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

// Settings implements history.Code.
func (d Declared) Settings(ctx context.Context, env, member, from, to string) (rootstate.SettingsEdit, error) {
	edit, _, err := d.settings(ctx, env, member, from, to)
	return edit, err
}

// settings also returns the files that the edit can come from.
func (d Declared) settings(ctx context.Context, env, member, from, to string) (_ rootstate.SettingsEdit, files []string, _ error) {
	before, beforeErr := d.scan(ctx, from)
	after, afterErr := d.scan(ctx, to)
	if err := cmp.Or(beforeErr, afterErr); err != nil || before == nil || after == nil {
		return rootstate.SettingsEdit{}, nil, err
	}
	named := d.Session.in.scope.scanned
	for _, s := range []*scanned{before, after} {
		if s.roots[member] != nil {
			named = s
		}
	}
	old, oldFiles, oldErr := before.settingsOf(env, before.nameOf(member, named))
	now, files, err := after.settingsOf(env, after.nameOf(member, named))
	edit := rootstate.SettingsEdit{Before: old, After: now}
	if slices.ContainsFunc(edit.Paths(), func(path string) bool { return strings.HasPrefix(path, fromEnv) }) {
		files = append(files, after.checkout.Workspace.Declaration.File)
	}
	return edit, lists.Union(files, oldFiles), errors.Join(oldErr, err)
}
