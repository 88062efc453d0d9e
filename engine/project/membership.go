package project

import (
	"slices"
	"strings"
)

// Lists reports whether the environment's components setting matches a component.
func (e Env) Lists(component string) bool {
	return slices.ContainsFunc(e.Components, func(glob string) bool { return MatchGlob(glob, component) })
}

// Deploys reports whether a component belongs to the environment. An environment with an empty list of components has
// none, and a pull request's temporary environment can copy any.
func (e Env) Deploys(c *Component) bool {
	if c.Env == "" || c.Env != e.Name && preEnvPattern.MatchString(e.Name) {
		return e.Has(c.Name)
	}
	return c.Env == e.Name && (e.Components == nil || len(e.Components) > 0)
}

// Has reports whether the environment deploys a component whose roots name no environment.
func (e Env) Has(component string) bool { return e.Components == nil || e.Lists(component) }

func badComponentGlob(glob string) string {
	if !componentPattern.MatchString(strings.NewReplacer("*", "a", "?", "a").Replace(glob)) {
		return `write a component's name or a glob of names, such as "prod-*", not a path`
	}
	return ""
}
