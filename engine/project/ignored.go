package project

import "fmt"

// Ignored returns a warning for each field of the component that is accepted and has no effect,
// and for each value of a step that is left blank.
func (c *Component) Ignored() []string {
	var warnings []string
	warn := func(n *Node, field, next string) {
		if v := n.Get(field); v != nil && (v.Kind != Array || len(v.Items) > 0) {
			warnings = append(warnings, fmt.Sprintf("%s:%d: %q has no effect; %s", c.File, v.Line, field, next))
		}
	}
	warn(c.Node, "environments", "list the component in x-bot.envs[].components instead")
	warn(c.Node, "build", "use a zip-package step, or build the artifact in CI")
	warnings = append(warnings, c.skippedSteps()...)
	for _, field := range []string{"archetype", "liveNames", "composites"} {
		warn(c.Node, field, "remove it")
	}
	for _, s := range c.Steps() {
		warnings = append(warnings, s.Input.blanks("")...)
		if s.RootOf() != "" {
			warn(s.Input, "cwd", `Terraform runs in the root's "dir"`)
		}
	}
	return warnings
}

// blanks warns of the blank values at or below a field. n may be nil.
func (n *Node) blanks(field string) (warnings []string) {
	if n == nil {
		return nil
	}
	if n.Blank {
		return []string{fmt.Sprintf(`%s:%d: %q has an empty value, which is null and can override a default; write a value, "" or null, or remove it`, n.File, n.Line, field)}
	}
	for _, item := range n.Items {
		warnings = append(warnings, item.blanks(field)...)
	}
	for _, f := range n.Fields {
		warnings = append(warnings, f.Value.blanks(f.Name)...)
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
