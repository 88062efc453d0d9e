package planning

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// Survey is NewSession for looking at a project. It reads neither the ledger nor another branch.
func Survey(ctx context.Context, st *stage.Stage, in PlanInput) (*Session, error) {
	in.survey = true
	return NewSession(ctx, st, in, nil)
}

// StateOf describes where a root's state is, as far as its files tell.
func (s *Session) StateOf(root string) string { return s.in.scope.roots[root].ShownState() }

// SyntaxErrorOf returns the first one in a root's own Terraform files, or "".
func (s *Session) SyntaxErrorOf(root string) string { return s.in.scope.roots[root].Unparsed }

// Undeclared returns every directory of the project that has a backend or a unit and is neither a root nor
// excluded, and warnings about the files that no root passes.
func (s *Session) Undeclared() (dirs, warnings []string, err error) {
	all, err := s.in.scope.tree.Paths(s.in.Project.Dir)
	if err != nil {
		return nil, nil, err
	}
	dirs, err = s.in.scope.undeclared(all.Files())
	return dirs, s.in.scope.unpassed(all.Files()), err
}

// Reason is why a change selects a root: it changes some of its inputs or its declaration, or selects what it depends on.
type Reason struct {
	Inputs      []string `json:"inputs,omitempty"`
	Declaration bool     `json:"declaration,omitempty"`
	DependsOn   []string `json:"dependsOn,omitempty"`
}

// Reasons returns, by root, why the change from Base to Head selects it.
func (s *Session) Reasons(ctx context.Context) (map[string]Reason, error) {
	in, scope := s.in, s.in.scope
	files, err := in.Site.Clone.ChangedFiles(ctx, in.Base, in.Head)
	if err != nil {
		return nil, err
	}
	changes, err := in.changes(ctx)
	if err != nil {
		return nil, err
	}
	reached, _ := scope.reach(changes)
	reasons := map[string]Reason{}
	for root, component := range scope.claims {
		if !reached[component] {
			continue
		}
		r := Reason{Inputs: scope.roots[root].Inputs.Among(files)}
		r.Declaration = len(r.Inputs) == 0 && (slices.Contains(changes.Roots, root) || slices.Contains(changes.Components, component))
		upstream := lists.Union(s.components[component].Dependencies(), scope.unordered[component])
		r.DependsOn = slices.DeleteFunc(upstream, func(name string) bool { return !reached[name] })
		reasons[root] = r
	}
	return reasons, nil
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
		state  stateID
	}
	w, owners := checkout.Workspace, map[place]project.Root{}
	for _, env := range w.Declaration.Envs("") {
		for _, p := range w.Projects {
			s, err := PlanInput{Env: env}.scan(checkout, deployedIn(p, env))
			if err != nil {
				return nil, err
			}
			for _, name := range slices.Sorted(maps.Keys(s.roots)) {
				root, at := p.Roots[name], place{env.Branch, s.stateOf(name)}
				root.Dir = path.Join(p.Dir, root.Dir)
				if first, taken := owners[at]; !taken {
					owners[at] = root
				} else if !at.state.location.InCheckout() && (first.Name != name || first.Dir != root.Dir) {
					shared = append(shared, SharedState{[2]project.Root{first, root}, at.state.location.Exact()})
				}
			}
		}
	}
	return shared, nil
}

// deployedIn returns a project with only what an environment applies.
func deployedIn(p project.Project, env project.Env) project.Project {
	p.Components = slices.DeleteFunc(slices.Clone(p.Components), func(c *project.Component) bool { return c.Disabled || !env.Deploys(c) })
	claims := p.Claims()
	p.Roots = maps.Clone(p.Roots)
	maps.DeleteFunc(p.Roots, func(name string, _ project.Root) bool { return claims[name] == "" })
	return p
}
