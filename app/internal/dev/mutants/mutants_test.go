//go:build e2e || soak

package mutants

import (
	"slices"
	"testing"
)

// mutant is one broken line.
type mutant struct {
	name     string
	function string // a function, method or variable of any package
	old, new string // old occurs once in all functions of that name; spacing and comments are ignored
	// killers are the packages whose tests must fail, and only those named by run
	// where that is set.
	killers string
	run     string
}

const root = "../../../.."

func mutants() []mutant {
	return slices.Concat(aged, gates, inCI, verdicts, previews, stacks, jobs, reviewed, approveLines, coverage, composed, grouped, decided, resumed, deployed, fences, drivers, played, carried, overlapping, byRoot, hooks, states, scoped, environments, executed, cached, ruled, adopted, verified, limits, restarts, rewrites, readers, quorums, loosened, reusing, central, corrections())
}

func TestEveryMutantHasItsLine(t *testing.T) {
	t.Parallel()
	for _, m := range mutants() {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			m.mutate(t)
		})
	}
}
