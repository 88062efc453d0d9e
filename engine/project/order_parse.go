package project

import (
	"fmt"
	"slices"
	"strings"
)

// order reads the fields that say when an environment's roots apply.
func (o object) order(e *Env) {
	e.After = o.name("after", envPattern, envWords)
	wait := o.text("wait")
	if wait == "" {
		return
	}
	var valid bool
	if e.Wait, valid = ParseDuration(wait); !valid {
		o.fail("wait", "write a duration such as 30m, 1h or 2d", "%q is not a duration", wait)
	} else if !o.has("after") {
		o.fail("wait", "set after to the environment that applies first, or remove wait", "counts from the apply of another environment, and none is named")
	}
}

// checkOrder refuses an after that could never be satisfied.
func (r *reader) checkOrder(envs []Env) {
	byName, names := map[string]Env{}, make([]string, len(envs))
	for i, e := range envs {
		byName[e.Name], names[i] = e, e.Name
	}
	for i, e := range envs {
		field := fmt.Sprintf("x-bot.envs[%d].after", i)
		switch first, declared := byName[e.After]; {
		case e.After == "":
		case !declared:
			r.fail(e.Line, field, "use one of "+strings.Join(names, ", "), "env %q is not declared", e.After)
		case first.Branch != e.Branch:
			r.fail(e.Line, field, "name an environment of the same branch", "env %q applies another branch, so it never has these merges", e.After)
		default:
			chain := []string{e.Name}
			for next := e.After; next != "" && !slices.Contains(chain, next); next = byName[next].After {
				chain = append(chain, next)
			}
			if byName[chain[len(chain)-1]].After == e.Name {
				r.fail(e.Line, field, "remove after from the environment that applies first", "the order is a cycle: %s after %s", strings.Join(chain, " after "), e.Name)
			}
		}
	}
}
