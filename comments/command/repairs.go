package command

import (
	"slices"
	"strings"
)

// Names returns the roots of a freeze or unfreeze.
func (c Command) Names() []string {
	return strings.FieldsFunc(c.Args, func(r rune) bool { return r == '\n' })
}

// readFreeze reads ENV [ROOT...] --reason TEXT. The reason is the rest of the line.
func (c *Command) readFreeze(args []string) (why string) {
	if i := slices.IndexFunc(args, isFlag); i >= 0 {
		name, first, _ := strings.Cut(args[i], "=")
		if name != "--reason" {
			return quote(name) + " is not known here; the only flag is --reason"
		}
		c.Reason = strings.TrimSpace(first + " " + strings.Join(args[i+1:], " "))
		if strings.Count(c.Reason, `"`) == 2 && c.Reason[0] == '"' && strings.HasSuffix(c.Reason, `"`) {
			c.Reason = strings.Trim(c.Reason, `"`)
		}
		args = args[:i]
	}
	if len(args) == 0 || c.Verb == Freeze && c.Reason == "" {
		return `write "chant ` + string(c.Verb) + ` ENV [ROOT...] --reason TEXT"`
	}
	c.Env, c.Args = args[0], strings.Join(args[1:], "\n")
	return ""
}

// isFlag includes the dashes that phones make of two hyphens.
func isFlag(word string) bool { return strings.IndexAny(word, "-–—") == 0 }
