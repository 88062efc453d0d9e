package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// producedBy returns the hashes of the outputs that a root's apply has changed, by component.output.
func producedBy(m *planning.PlannedMember) map[string]string {
	if m.Planned.Stored == nil || len(m.Planned.Stored.Outputs) == 0 {
		return nil
	}
	hashes := map[string]string{}
	for name, hash := range m.Planned.Stored.Outputs {
		hashes[upstream.InputName(m.Component, name)] = hash
	}
	return hashes
}

// produced returns the hash of the last value that an apply gave each output. If approvals must be signed, it leaves out
// earlier applies, whose records are not.
func (a *Apply) produced() map[string]string {
	hashes := map[string]string{}
	if a.States != nil && !a.Policy.Rule(a.Op, a.Policy.Env.Gate).Signed() {
		for _, outputs := range a.States.Outputs {
			maps.Copy(hashes, outputs)
		}
	}
	for _, p := range a.AllPasses() {
		for _, m := range p.Set.Members {
			maps.Copy(hashes, producedBy(m))
		}
	}
	return hashes
}

// addProduced lets some approved previews be compared with the plans of a set. An output counts if an apply produced
// its value, or is about to. One that someone has changed by hand since does not.
func addProduced(a *Apply, set *planning.PlanSet, approved []cover.Side) {
	hashes := a.produced()
	for name, m := range set.Members {
		e := m.Planned.Evidence
		m.Planned.Evidence = cover.WithProduced(e, name, approved, func(read, output string) (digest.Value, bool) {
			value, received := m.Received[output]
			willApply := e != nil && e.Overlay[read] != ""
			return value, received && (willApply || hashes[output] == terraform.OutputHash(value))
		})
	}
}

// sidesOf returns the plans of some approvals, and of the apply's single votes.
func (a *Apply) sidesOf(approved []cover.Merge) (sides []cover.Side) {
	for _, m := range approved {
		sides = append(sides, m.Side)
	}
	for _, v := range a.quorum.Votes {
		sides = append(sides, v.Side)
	}
	return sides
}

func (a *Apply) hasDependents(root string) bool {
	for _, upstreams := range a.Upstream {
		if slices.Contains(upstreams, root) {
			return true
		}
	}
	return false
}
