package scanning

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// GivesState reports whether the named environment deploys a root with this state.
func (s *Scan) GivesState(name string, state StateID) bool {
	env, declared := s.DeclaredEnv(name)
	return declared && s.StatesIn(env)[state] != nil
}

// StatesIn maps the states of an environment to their components.
func (s *Scan) StatesIn(env project.Env) map[StateID]*project.Component {
	states := map[StateID]*project.Component{}
	for _, c := range s.Project.Components {
		for _, root := range c.Roots() {
			if env.Deploys(c) {
				states[s.StateOf(root)] = c
			}
		}
	}
	return states
}

// Hash identifies the state on the ledger, so its format must not change.
func (id StateID) Hash() string {
	return rootstate.ShortHash(fmt.Sprintf("%s %q", id.Location.ID(), id.settings))
}

// SharedState is two roots with equal state locations. Certain is false if the credentials could still tell them apart.
type SharedState struct {
	Roots   [2]project.Root
	Certain bool
}

// SharedStates compares the enabled roots that apply from one branch, in all projects of a checkout.
func SharedStates(checkout *repository.Checkout) (shared []SharedState, err error) {
	type place struct {
		branch string
		state  StateID
	}
	w := checkout.Workspace
	owners := map[place]project.Root{}
	for _, env := range w.Declaration.Envs("") {
		for _, p := range w.Projects {
			scanner := Scanner{Env: env}
			s, err := scanner.Scan(checkout, deployedIn(p, env))
			if err != nil {
				return nil, err
			}
			for _, name := range slices.Sorted(maps.Keys(s.Roots)) {
				root := p.Roots[name]
				at := place{env.Branch, s.StateOf(name)}
				root.Dir = path.Join(p.Dir, root.Dir)
				first, taken := owners[at]
				sameRoot := first.Name == name && first.Dir == root.Dir
				if !taken {
					owners[at] = root
				} else if !at.state.Location.InCheckout() && !sameRoot {
					shared = append(shared, SharedState{[2]project.Root{first, root}, at.state.Location.Exact()})
				}
			}
		}
	}
	return shared, nil
}

// RootWith returns the root that has a state. If none has it, it returns name if that is a root, and otherwise "".
func (s *Scan) RootWith(name string, state StateID) string {
	for _, root := range slices.Sorted(maps.Keys(s.Roots)) {
		if s.StateOf(root) == state {
			return root
		}
	}
	if s.Roots[name] == nil {
		return ""
	}
	return name
}

// DroppedSince returns the roots of an earlier scan whose name and state are both gone. A root that still has either
// was only renamed or moved.
func (s *Scan) DroppedSince(before *Scan) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(before.Roots)), func(name string) bool { return s.HasRoot(name, before.StateOf(name)) })
}

// HasRoot reports whether a root has the name or the state.
func (s *Scan) HasRoot(name string, state StateID) bool {
	return s.Roots[name] != nil || s.HasState(state)
}

// HasState reports whether a root has the state.
func (s *Scan) HasState(state StateID) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.Roots)), func(name string) bool { return s.StateOf(name) == state })
}

// StateID is equal for roots that certainly have one state.
type StateID struct {
	Location tfscan.Location
	// settings distinguishes states whose location partly comes from environment variables.
	settings string
}

// StateOf identifies a root's state, as far as its files tell.
func (s *Scan) StateOf(name string) StateID {
	id := StateID{Location: s.Roots[name].State}
	if root := s.Project.Roots[name]; !id.Location.Exact() {
		id.settings = fmt.Sprintf("%q %q %q", path.Join(s.Project.Dir, root.Dir), root.Workspace, root.BackendConfig)
		if root.Hooks.Any() && id.Location.Backend() == "" { // a hook may write the backend, so it can change the location
			id.settings += fmt.Sprintf(" %q", root.Hooks.BeforeInit)
		}
		if len(root.EnvVars) > 0 {
			id.settings += fmt.Sprintf(" %q", root.EnvVars)
		}
	}
	return id
}
