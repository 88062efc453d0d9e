package applygates

import (
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
)

// IsOffer reports whether a gate record asks for an approval that would also count at newer commits.
func (s Scope) IsOffer(line gate.Record) bool {
	asks := !line.IsResolution() && line.RevokedBy == "" && !line.PlanDigest.IsZero()
	return asks && line.Environment == s.Env.Name && s.ByRoot() && s.KindOf(line.Gate).OutlivesCommit()
}

// StillWaits reports whether a plan that was offered at the commit s.Merges[position] can be approved instead of the
// plans that wait now. It must show one of their roots, and cover each that it shows.
func (s Scope) StillWaits(position int, offered cover.Side, waiting []cover.Side) bool {
	shown := false
	for _, plan := range waiting {
		for _, root := range MembersOf(plan.Doc) {
			if !cover.Shows(offered.Doc, root) {
				continue
			}
			covered, _ := cover.PlanCoveredBy(offered, plan, root)
			if !covered || s.HasApplied(root, s.Merges[position].Commit) {
				return false
			}
			shown = true
		}
	}
	return shown
}
