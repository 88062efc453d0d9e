package project

import (
	"fmt"
	"strings"
)

// order reads the fields that say when an environment's roots apply.
func (o object) order(e *Env) {
	e.After = o.envNames("after")
	wait := o.text("wait")
	if wait == "" {
		return
	}
	var valid bool
	e.Wait, valid = ParseDuration(wait)
	if !valid {
		o.fail("wait", "write a duration such as 30m, 1h or 2d", "%q is not a duration", wait)
	} else if !o.has("after") {
		o.fail("wait", "set after to the environment that applies first, or remove wait", "counts from the apply of another environment, and none is named")
	}
}

// envNames reads a name or a list of names.
func (o object) envNames(field string) EnvNames {
	if !o.has(field) {
		return nil
	}
	if o.node.Get(field).Kind == Array {
		o.nonEmpty(field, "list at least one, or leave the field out")
		return o.words(field, func(name string) string {
			if envPattern.MatchString(name) {
				return ""
			}
			return "use " + envWords
		})
	}
	if name := o.name(field, envPattern, envWords); name != "" {
		return EnvNames{name}
	}
	return nil
}

// checkOrder refuses an after setting that could never be satisfied.
func (r *reader) checkOrder(envs []Env) {
	byName, names, order := map[string]Env{}, make([]string, len(envs)), orderOf(envs)
	for i, e := range envs {
		byName[e.Name] = e
		names[i] = e.Name
	}
	for i, e := range envs {
		field := fmt.Sprintf("x-bot.envs[%d].after", i)
		for _, name := range e.After {
			switch first, declared := byName[name]; {
			case !declared:
				r.fail(e.Line, field, "use one of "+strings.Join(names, ", "), "env %q is not declared", name)
			case first.Branch != e.Branch:
				r.fail(e.Line, field, "name an environment of the same branch", "env %q applies another branch, so it never has these merges", name)
			}
		}
		if cycle := order.path(e.Name, e.Name, map[string]bool{}); cycle != nil {
			r.fail(e.Line, field, "remove after from the environment that applies first", "the order is a cycle: %s", strings.Join(cycle, " after "))
		}
	}
}
