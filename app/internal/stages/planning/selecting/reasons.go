package selecting

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/util/lists"
)

// Reason is why a change selects a root: it changes some of its inputs or its declaration, or selects what it depends on.
type Reason struct {
	Inputs      []string `json:"inputs,omitempty"`
	Declaration bool     `json:"declaration,omitempty"`
	DependsOn   []string `json:"dependsOn,omitempty"`
}

// Reasons returns, by root, why the change from Base to Head selects it.
func (sel Selector) Reasons(ctx context.Context) (map[string]Reason, error) {
	scope := sel.Scope
	files, err := sel.Scope.Site.Clone.ChangedFiles(ctx, sel.Base, sel.Head)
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
		r.Declaration = len(r.Inputs) == 0 && (slices.Contains(changes.Roots, root) || slices.Contains(changes.Components, component))
		upstream := lists.Union(sel.Scope.Components[component].Dependencies(), scope.Unordered[component])
		r.DependsOn = slices.DeleteFunc(upstream, func(name string) bool { return !reached[name] })
		reasons[root] = r
	}
	return reasons, nil
}
