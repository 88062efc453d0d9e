package compose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// takeBack dissolves the groups that the run's settings forbid, and returns the reason for each of their components.
func (g *grouping) takeBack() map[int]Refusal {
	reasons := map[int]Refusal{}
	for _, members := range g.clusters() {
		why, disabled := g.disabled(g.kind[members[0]])
		if !disabled {
			continue
		}
		for _, i := range members {
			reasons[i], g.cluster[i] = why, alone
		}
	}
	return reasons
}

// disabled returns the setting that prevents all groups of a kind, if there is one.
func (g *grouping) disabled(kind string) (Refusal, bool) {
	switch off := g.in.Kinds[kind].Off; {
	case off != "":
		return Refusal{report.FallbackOff, fmt.Sprintf("%s prevents %s from planning components together", off, kind)}, true
	case g.in.WaveGates:
		return Refusal{report.FallbackWaveGate, "under a wave gate each component is planned separately, after the previous wave has applied"}, true
	}
	return Refusal{}, false
}

// fallbacks explains, in run order, each component that is in no group although it could have been: it has a step of a
// kind that can be grouped, and it reads, or is read by, another component of the run.
func (g *grouping) fallbacks(takenBack map[int]Refusal) []report.Fallback {
	out := []report.Fallback{}
	beyond := map[string][]bool{}
	for i, c := range g.components {
		kind := g.wouldBe(i)
		linked := len(g.reads[i]) + len(g.readers[i])
		if g.in.Refused[c.Name].Kind == report.FallbackEngine { // its tool may read its dependencies' outputs
			linked += len(g.deps[i]) + len(g.followers[i])
		}
		if kind == "" || g.cluster[i] != alone || linked == 0 {
			continue
		}
		why, known := takenBack[i]
		if !known {
			why, known = g.ownReason(i)
		}
		if !known {
			if beyond[kind] == nil {
				beyond[kind] = g.reachesBeyond(kind)
			}
			why = g.apartFrom(i, beyond[kind])
		}
		if setting, disabled := g.disabled(kind); disabled && why.Kind == report.FallbackAlone {
			why = setting
		}
		out = append(out, report.Fallback{Component: c.Name, Kind: why.Kind, Reason: why.Reason})
	}
	return out
}

// wouldBe returns the first kind among a component's steps that can be grouped, or "".
func (g *grouping) wouldBe(i int) string {
	for _, kind := range g.stepKinds[i] {
		if g.in.Kinds[kind].Groups {
			return kind
		}
	}
	return ""
}

// ownReason returns what keeps a component out of any group, regardless of the others.
func (g *grouping) ownReason(i int) (Refusal, bool) {
	c := g.components[i]
	if n := len(g.stepKinds[i]); n != 1 {
		return Refusal{report.FallbackSteps, fmt.Sprintf("it has %d steps, counting gates, and only single-step components can be grouped", n)}, true
	}
	if g.in.Live[c.Name] {
		return Refusal{report.FallbackLive, "it is planned against the live system and has no state to join"}, true
	}
	if slices.Contains(g.in.Canary, c.Name) {
		return Refusal{report.FallbackWaveGate, "it is a canary and runs before the others"}, true
	}
	if why, refused := g.in.Refused[c.Name]; refused {
		return why, true
	}
	if input, missing := g.missing[i]; missing {
		return Refusal{report.FallbackReads, fmt.Sprintf("%s.%s, which it reads, is not known before the apply, and %s is not planned together with it", input.From, input.Output, input.From)}, true
	}
	return Refusal{}, false
}

// apartFrom says why component i, which may join a group, is in none. beyond is the result of reachesBeyond for its kind.
func (g *grouping) apartFrom(i int, beyond []bool) Refusal {
	near := slices.Concat(g.reads[i], g.readers[i])
	for _, j := range append([]int{i}, near...) {
		// The split that separated the two may be recorded on either of them.
		if x := g.between[j]; x != alone && g.kind[j] == g.kind[i] {
			return g.apartBy(i, x)
		}
	}
	for _, j := range near {
		if g.kind[j] == g.kind[i] && !g.sameCredentials(i, j) {
			return Refusal{report.FallbackConfig, "it has other credentials than " + g.components[j].Name}
		}
		if g.kind[j] == g.kind[i] && !g.sameOrder(i, j) {
			return Refusal{report.FallbackConfig, "its order differs from that of " + g.components[j].Name}
		}
		if beyond[j] {
			return g.apartBy(i, j)
		}
	}
	return Refusal{report.FallbackAlone, "none of the components that it reads, or that read it, can be grouped with it"}
}

// apartBy returns the refusal which says that component x must run between component i and the rest of its group.
func (g *grouping) apartBy(i, x int) Refusal {
	c := g.components[x]
	kinds := slices.Sorted(slices.Values(g.stepKinds[x]))
	kinds = slices.Compact(kinds)
	reason := fmt.Sprintf("%s (%s) must run between it and the rest of the group", c.Name, strings.Join(kinds, ", "))
	if slices.Contains(kinds, g.kind[i]) {
		return Refusal{report.FallbackAlone, reason}
	}
	return Refusal{report.FallbackCapability, reason}
}

// reachesBeyond marks the components of other step kinds that lie between two components of the given kind: a chain of
// output reads leads from one of those, through them, to another.
func (g *grouping) reachesBeyond(kind string) []bool {
	of := make([]bool, len(g.components))
	for i, kinds := range g.stepKinds {
		of[i] = slices.Contains(kinds, kind)
	}
	n := len(g.components)
	up, down, both := make([]bool, n), make([]bool, n), make([]bool, n)
	for i := range n {
		up[i] = !of[i] && slices.ContainsFunc(g.reads[i], func(j int) bool { return of[j] || up[j] })
	}
	for i := n - 1; i >= 0; i-- {
		down[i] = !of[i] && slices.ContainsFunc(g.readers[i], func(j int) bool { return of[j] || down[j] })
	}
	for i := range n {
		both[i] = up[i] && down[i]
	}
	return both
}
