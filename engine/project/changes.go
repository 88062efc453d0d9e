package project

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// IsDeclaration reports whether a file is named like a workspace, config or component file.
func IsDeclaration(file string) bool {
	ext := path.Ext(file)
	stem := strings.TrimSuffix(path.Base(file), ext)
	return slices.Contains([]string{".json", ".jsonc", ".yaml", ".yml"}, ext) &&
		(stem == "chant.workspace" || stem == "chant.config" || strings.HasSuffix(stem, ".component"))
}

// Roots returns the names of the roots that the component deploys, in order.
func (c *Component) Roots() []string {
	return appendRoots(nil, c.Deploy...)
}

func appendRoots(roots []string, phases ...DeployPhase) []string {
	for _, p := range phases {
		for _, s := range p.Steps {
			if s.Phase != nil {
				roots = appendRoots(roots, *s.Phase)
			} else if root := s.RootOf(); root != "" {
				roots = append(roots, root)
			}
		}
	}
	return roots
}

// Claims maps each root that a component deploys to that component's name.
func (p Project) Claims() map[string]string {
	claims := make(map[string]string, len(p.Components))
	var roots []string
	for _, c := range p.Components {
		roots = appendRoots(roots[:0], c.Deploy...)
		for _, root := range roots {
			claims[root] = c.Name
		}
	}
	return claims
}

// RootsChangedSince returns the roots that are new, have other settings, or gained or lost
// their component. The result is sorted.
func (p Project) RootsChangedSince(before Project) []string {
	claims, claimsBefore := p.Claims(), before.Claims()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.Roots)), func(name string) bool {
		now, _ := p.Roots[name].Vars.ToValue() // loading has already refused invalid numbers
		then, _ := before.Roots[name].Vars.ToValue()
		return claims[name] == claimsBefore[name] && now.String() == then.String() && reflect.DeepEqual(p.effective(name), before.effective(name))
	})
}

// effective returns a root's settings with the inherited ones filled in, and without the fields that only say where it
// was declared or when it runs.
func (p Project) effective(name string) Root {
	root := p.Roots[name]
	root.Dir, root.File, root.Line = path.Join(p.Dir, root.Dir), "", 0
	root.Vars, root.Origin = nil, Origin{}
	root.Order = 0
	root.Parallelism = 0
	if root.Binary == "" && p.Config != nil && p.Config.Terraform != nil {
		root.Binary = p.Config.Terraform.Binary
	}
	return root
}

// ChangedByEnv reports whether an edit of an environment added the component to it, or
// changed a variable that the component reads.
func (c *Component) ChangedByEnv(before, now Env) bool {
	return now.Deploys(c) && (!before.Deploys(c) || slices.ContainsFunc(c.refs, func(r Read) bool {
		return r.Source == FromEnv && !digest.Equal(lookup(before.Vars, r.Output), lookup(now.Vars, r.Output))
	}))
}
