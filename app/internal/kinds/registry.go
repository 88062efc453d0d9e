package kinds

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Registry is a set of step kinds.
type Registry []Kind

// Of returns a step's kind. The error lists the known ones.
func (r Registry) Of(step project.Step) (Kind, error) {
	names := []string{"gate"}
	for _, k := range r {
		if k.Name == step.Kind {
			return k, nil
		}
		names = append(names, k.Name)
	}
	slices.Sort(names)
	return Kind{}, fmt.Errorf("%s:%d: step kind %q is not supported; known kinds: %s", step.File, step.Line, step.Kind, strings.Join(names, ", "))
}
