package project

import "fmt"

// Ignored returns a warning for each field of the component that is accepted and has no effect.
func (c *Component) Ignored() []string {
	var warnings []string
	warn := func(n *Node, field, next string) {
		if v := n.Get(field); v != nil && (v.Kind != Array || len(v.Items) > 0) {
			warnings = append(warnings, fmt.Sprintf("%s:%d: %q has no effect; %s", c.File, v.Line, field, next))
		}
	}
	warn(c.Node, "environments", "list the component in x-bot.envs[].components instead")
	warn(c.Node, "build", "use a zip-package step, or build the artifact in CI")
	warn(c.Node, "verify", "run these checks in CI")
	for _, field := range []string{"archetype", "liveNames", "composites"} {
		warn(c.Node, field, "remove it")
	}
	for _, s := range c.Steps() {
		if s.RootOf() != "" {
			warn(s.Input, "cwd", `Terraform runs in the root's "dir"`)
		}
	}
	return warnings
}

// Ignored returns a warning for each setting that is accepted and has no effect. c may be nil.
func (c *Config) Ignored() []string {
	if c == nil || c.Terraform == nil || c.Terraform.CallModuleType != "none" {
		return nil
	}
	return []string{c.File + `: "callModuleType" has no effect; local modules are always inputs of a root`}
}
