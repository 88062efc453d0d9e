// Package applygates describes the gates of applies and releases: their kinds, who may approve them, and why
// they are closed. It does no I/O. Package gate counts the approvals.
//
// It uses these terms:
//
//   - A gate is a point where a run waits for an approval. Its op names the commit or pull request that it belongs to.
//   - A member is one root or step in a plan.
//   - A root carries a merge that affects it until it has applied that merge.
//   - An apply by root lets each root advance separately. Otherwise all roots apply as a whole.
//   - A position is an index into the unapplied merges, newest first. A newer commit overtakes the gates of older ones.
//   - A round is a further plan and approval during an apply, after an output has changed.
//   - A correction is an apply that removes drift.
//   - A vote is one user's approval, which can add up to a quorum with approvals of other plans.
//   - The review rule keeps authors from approving their own changes.
//
// A name alone does not give a gate's kind, because a configured gate may be named like a component's. A run knows
// the kind from where it asked. Only readers of the ledger infer it, with [KindOf].
package applygates

import (
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Kind says what a gate approves.
type Kind string

// The kinds of gates.
const (
	Main      Kind = "main"      // the whole plan
	Root      Kind = "root"      // one or all of the roots that no approval covers, in an apply by root
	Hotfix    Kind = "hotfix"    // a component's plan, to apply before the earlier environments have
	Round     Kind = "round"     // members that were planned again with new inputs
	Wave      Kind = "wave"      // a wave after the first
	Component Kind = "component" // the members that follow a component's gate step
	Owners    Kind = "owners"    // a root's owners and waivers, in a run without a pull request
	// Other is a name that the environment does not declare, such as one from a --gate flag.
	Other Kind = "other"
)

// ownersBase starts the name of an Owners gate.
const ownersBase = "owners"

// OwnersName returns the name of a member's Owners gate.
func OwnersName(member string) string { return project.RootGate(ownersBase, member) }

// KindOf returns the kind of a gate of which only the name is known, as on the ledger. main is the name of the
// environment's gate, which may itself look like another kind. The gate of all uncovered roots usually
// has that name too, and is then reported as Main.
func KindOf(name, main string) Kind {
	suffix := project.ParseGate(name).Suffix
	ofRoot := project.IsRootGate(main, name)
	switch {
	case name == main:
		return Main
	case ofRoot && suffix == project.HotfixSuffix:
		return Hotfix
	case ofRoot:
		return Root
	case project.RoundOf(main, name) > 0:
		return Round
	case suffix == project.WaveSuffix:
		return Wave
	case project.IsRootGate(ownersBase, name):
		return Owners
	case strings.Contains(name, project.ComponentGate("", "")):
		return Component
	}
	return Other
}

// SelectsRoots reports whether a gate approves a part of the main gate's plan.
func (k Kind) SelectsRoots() bool { return k == Root || k == Hotfix }

// OfFirstPlan reports whether a gate approves the main gate's plan, or a part of it.
func (k Kind) OfFirstPlan() bool { return k == Main || k.SelectsRoots() }

// OutlivesCommit reports whether an approval at this kind of gate can still cover the plan of a newer commit.
func (k Kind) OutlivesCommit() bool { return k.OfFirstPlan() || k == Round }
