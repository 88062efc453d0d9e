// Package reconcile decides what a comment does, which job runs next, and what state a merge is
// shown in. The server, CI jobs and the poller read the facts in their own ways, and all decide here.
//
// A gate is a point where a run waits for an approval. Its op names the pull request or the commit that it belongs to,
// and its line is the `chant approve` command for its plan. A green commit has passed its required checks.
package reconcile

import (
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Refusal is why a command is refused. The zero value accepts it.
type Refusal string

// The refusals. Each value is also the note.Kind of the reply that explains it.
const (
	Edited           Refusal = "edited"
	NoPermission     Refusal = "no-permission"
	NotAdministrator Refusal = "not-administrator"
	NotOpen          Refusal = "not-open"
	MergedAlready    Refusal = "merged-already"
	NothingWaits     Refusal = "nothing-waits"
	NoDigest         Refusal = "no-digest"
	UnknownPlan      Refusal = "unknown-plan"
	OtherSources     Refusal = "other-sources"
	NotShown         Refusal = "not-shown"
	Ambiguous        Refusal = "ambiguous"
	Unenforced       Refusal = "unenforced"
	NeedsSignature   Refusal = "needs-signature"
	ForksNever       Refusal = "forks-never"
	ForkNeedsHead    Refusal = "fork-needs-head"
	OtherHead        Refusal = "other-head"
)

// Role is an account's permission on a repository.
type Role int

// The roles, in ascending order.
const (
	Anyone Role = iota
	Writer
	Administrator
)

// Admit decides whether the author of a comment may run a command that changes something.
func Admit(needs, has Role, edited bool) Refusal {
	switch {
	case edited: // someone else may have written the text
		return Edited
	case has < Writer:
		return NoPermission
	case has < needs:
		return NotAdministrator
	}
	return ""
}

// Pull is a pull request. It is zero for a comment on a commit.
type Pull struct {
	Number          int
	Head, Author    string
	Merged, Closed  bool
	Fork, Draft     bool
	Bot, FirstTimer bool // the author
}

// Gate is a plan that a comment can approve.
type Gate struct {
	report.Line

	// Since is when the plan was first shown, or zero if that is unknown.
	Since time.Time
	// Unenforced reports a setting that this version cannot enforce, and Signed that approvals must be signed. In either
	// case a comment cannot approve.
	Unenforced, Signed bool
	// ByRoot reports that the environment's roots advance separately.
	ByRoot bool
}

// Approval is an approve command. Its Op, Gate and Sources may be empty.
type Approval struct {
	report.Line

	Written time.Time
}

// Pick returns the index of the gate that an approval is for. With a refusal, it is the gate whose approve line the
// reply should offer, or -1.
func (p Pull) Pick(gates []Gate, a Approval) (int, Refusal) {
	own := p.isOwn(a.Op)
	if own && p.Closed {
		return -1, NotOpen
	}
	// Each step narrows the candidates. The first that leaves none gives the refusal.
	candidates := make([]int, len(gates))
	for i := range gates {
		candidates[i] = i
	}
	for _, step := range []struct {
		refusal Refusal
		passes  func(g Gate) bool
	}{
		{NothingWaits, func(g Gate) bool {
			if p.Names(a.Line, g.Line) {
				return true
			}
			return g.ByRoot && samePlanOfOtherCommit(a.Line, g.Line)
		}},
		{NoDigest, func(Gate) bool { return !a.Digest.IsZero() }},
		{UnknownPlan, func(g Gate) bool { return digest.Same(g.Digest, a.Digest) }},
		{OtherSources, func(g Gate) bool { return a.Sources == "" || g.Sources == "" || a.Sources == g.Sources }},
		{NotShown, a.follows},
	} {
		first := slices.Concat(candidates, []int{-1})[0]
		if candidates = slices.DeleteFunc(candidates, func(i int) bool { return !step.passes(gates[i]) }); len(candidates) > 0 {
			continue
		}
		if own && p.Merged {
			return first, MergedAlready
		}
		return first, step.refusal
	}
	i := candidates[0]
	switch {
	case len(candidates) > 1:
		return i, Ambiguous
	case gates[i].Unenforced:
		return i, Unenforced
	case gates[i].Signed:
		return i, NeedsSignature
	}
	return i, ""
}

// NamesGate reports whether Pick found the gate that an approval is for, although it may have refused the approval.
func (r Refusal) NamesGate() bool { return r == "" || r == Unenforced || r == NeedsSignature }

// Differ reports whether some approve lines with one short code are not all for the same plan in the same environment.
func Differ(lines []report.Line) bool {
	return slices.ContainsFunc(lines, func(l report.Line) bool {
		first := lines[0]
		samePlan := digest.Same(l.Digest, first.Digest) && l.Sources == first.Sources
		return !samePlan || l.Env != first.Env || l.Project != first.Project
	})
}

func (p Pull) isOwn(op string) bool {
	number, _, ofPull := project.PullOf(op)
	return ofPull && number == p.Number
}

// Names reports whether a command's op and gate select a gate. After the merge, a pull request's op also selects the gates
// of green commits in the same project.
func (p Pull) Names(command, gate report.Line) bool {
	if command.Op == "" {
		return true
	}
	afterMerge := p.Merged && p.isOwn(command.Op) && project.ProjectOfOp(command.Op) == project.ProjectOfOp(gate.Op)
	namesOp := command.Op == gate.Op || afterMerge
	return command.Gate == gate.Gate && namesOp
}

// samePlanOfOtherCommit reports whether a command names the same plan at the same gate of another green commit. Each
// unrelated merge asks again under a new op, and a copied approve line should still work then.
func samePlanOfOtherCommit(command, gate report.Line) bool {
	green := strings.HasPrefix(command.Op, "green-") && strings.HasPrefix(gate.Op, "green-")
	sameGate := command.Gate == gate.Gate && project.ProjectOfOp(command.Op) == project.ProjectOfOp(gate.Op)
	if !green || !sameGate || project.DriftOf(gate.Gate) != 0 {
		return false
	}
	return command.Sources != "" && command.Sources == gate.Sources && digest.Same(command.Digest, gate.Digest)
}

// Revokes is like Names, for a revocation. Revoking a merged pull request also reaches the gates of the further rounds of
// its apply.
func (p Pull) Revokes(command, gate report.Line) bool {
	if p.Names(command, gate) {
		return true
	}
	return p.isOwn(command.Op) && p.Names(command, report.Line{Op: gate.Op, Gate: project.BaseGate(gate.Gate)})
}

// follows reports whether the approval was written after the gate's plan was shown, or names the gate's commit. Any
// other approval may be meant for an earlier commit with the same digest.
func (a Approval) follows(g Gate) bool {
	_, _, ofPull := project.PullOf(g.Op)
	namesCommit := a.Op == g.Op && !ofPull
	return namesCommit || !a.Written.Before(g.Since.Truncate(time.Second))
}
