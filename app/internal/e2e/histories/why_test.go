//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

const untold rule = "wrong answer from chant why"

type listed struct {
	Root, Address, Action, Outcome string
	Approvers                      []string
}

// newChanges returns the changes that chant why has not listed before.
func (w *world) newChanges() []listed {
	var all struct{ Changes []listed }
	out, _ := w.command("job", w.chant, "why", "--json", "").Output() // it exits with 1 if nothing is listed
	w.check(json.Unmarshal(out, &all))
	news := all.Changes[:len(all.Changes)-w.told]
	w.told = len(all.Changes)
	for i := range news {
		news[i].Root = rootNamed(news[i].Root)
	}
	return news
}

// explained compares what chant why says about the last apply with what happened to the states.
func (w *world) explained(o outcome) *fault {
	news := w.newChanges()
	for _, root := range roots {
		done := difference(o.before[root], o.after[root])
		for address := range done {
			if !strings.HasPrefix(address, outputPrefix) && !slices.ContainsFunc(news, func(c listed) bool { return c.Root == root && c.Address == address }) {
				return &fault{untold, fmt.Sprintf("%s of %s changed, and is not in %v", address, root, news)}
			}
		}
		for _, c := range news {
			// An update to an unknown value may end with the old one.
			happened := done[c.Address].action == c.Action || c.Action == "update" && slices.Contains(o.tried, root)
			if c.Root == root && (c.Outcome == "unknown" || c.Outcome == "applied" && !happened || len(c.Approvers) == 0) {
				return &fault{untold, fmt.Sprintf("%v, but the state has %v", c, done)}
			}
		}
	}
	return nil
}
