package report

import (
	"fmt"
	"slices"
)

// Later is a round, or a wave after the first, whose members need an approval besides the one that let the apply start.
type Later struct {
	Name       string // "round 2", "wave 3"
	Gate       string
	Status     WaveStatus
	ApprovedBy []string // principals; empty while it waits
}

// LaterOf returns the newest round that includes a member, or else the member's wave if that needed its own approval. It
// reports false if there is neither.
func (r Report) LaterOf(m Member) (Later, bool) {
	for _, round := range slices.Backward(r.Rounds) {
		if slices.ContainsFunc(round.Members, func(of RoundMember) bool { return of.Member == m.Member }) {
			return Later{round.Name(), round.Gate, round.Status, round.ApprovedBy}, true
		}
	}
	for _, w := range r.Waves {
		asked := w.Status == WaveWaiting || w.Via == ViaGate && w.Gate != r.Gate
		if asked && slices.Contains(w.Components, m.Component) {
			return Later{fmt.Sprintf("wave %d", w.Wave), w.Gate, w.Status, w.ApprovedBy}, true
		}
	}
	return Later{}, false
}

// In returns the report's members that belong to one of the named components.
func (r Report) In(components []string) []Member {
	var out []Member
	for _, m := range r.Members {
		if slices.Contains(components, m.Component) {
			out = append(out, m)
		}
	}
	return out
}

// Under returns a phrase for what allowed a wave to apply, such as "its gate", or "" if nothing has yet.
func (w Wave) Under() string {
	switch w.Via {
	case ViaMerges:
		return "the merges' approvals"
	case ViaCoverage:
		return "the approved plan, which covers it"
	case ViaGate:
		return "its gate"
	}
	return ""
}

// Name is "round 2", "component app" for a component's gate, or "root app" for a root's.
func (r Round) Name() string {
	switch {
	case r.Roots && r.Component == "":
		return "all waiting roots"
	case r.Roots:
		return "root " + r.Component
	case r.Component != "":
		return "component " + r.Component
	}
	return fmt.Sprintf("round %d", r.Round)
}
