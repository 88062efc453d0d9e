package planning

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
)

// outputReads returns the outputs that the members' code reads from other components. It includes those that have no
// value yet, and those of a member that failed to plan, because a new value may end either.
func (p *planner) outputReads(members []*member) (reads []rootstate.OutputRead) {
	outputs := map[string][]string{} // by component
	for _, m := range members {
		for _, read := range slices.Concat(m.OutputReads(), p.Scope.StateReads[m.name]) {
			name, _, _ := strings.Cut(read.Output, ".")
			outputs[read.Component] = lists.Union(outputs[read.Component], []string{name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		from := p.components[name]
		if from == nil { // a phase of the reader's own component
			continue
		}
		envs := []string{p.in.Env.Name}
		if from.Excluded != "" {
			envs = scoping.EnvsWith(p.Scope.Envs, from)
		}
		for _, env := range envs {
			for _, ref := range stepref.Members(from) {
				reads = append(reads, rootstate.OutputRead{Env: env, Member: ref.Member(), Outputs: outputs[name]})
			}
		}
	}
	return reads
}
