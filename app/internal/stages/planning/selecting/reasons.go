package selecting

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
)

// Reason says why a change selects a root: it edits the root's inputs or its declaration, or selects a component that
// it depends on.
type Reason struct {
	Inputs      []string `json:"inputs,omitempty"`
	Declaration bool     `json:"declaration,omitempty"`
	DependsOn   []string `json:"dependsOn,omitempty"`
}

// Reasons returns, by root, why the change from Base to Head selects it.
func (sel Selector) Reasons(ctx context.Context) (map[string]Reason, error) {
	scope := sel.Scope
	files, err := sel.Scope.Client.Clone.ChangedFiles(ctx, sel.Base, sel.Head)
	if err != nil {
		return nil, err
	}
	changes, err := sel.changes(ctx)
	if err != nil {
		return nil, err
	}
	reached, _ := sel.reach(changes)
	reasons := map[string]Reason{}
	for root, component := range scope.Claims {
		if !reached[component] {
			continue
		}
		r := Reason{Inputs: scope.Roots[root].Inputs.Among(files)}
		direct := slices.Contains(changes.Roots, root) || slices.Contains(changes.Components, component)
		r.Declaration = direct && len(r.Inputs) == 0
		upstream := lists.Union(sel.Scope.Components[component].Dependencies(), scope.Unordered[component])
		r.DependsOn = slices.DeleteFunc(upstream, func(name string) bool { return !reached[name] })
		reasons[root] = r
	}
	return reasons, nil
}
