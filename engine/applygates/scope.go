package applygates

import (
	"cmp"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Scope is the context of one commit's gates: the merges that it deploys, and its environment's approval settings.
type Scope struct {
	rootstate.Span

	Project string
	Env     project.Env
	// ReviewRules reports that nobody may approve their own change.
	ReviewRules bool
	Path        rootstate.Path
	// Repair is the request that a correction carries out, or nil.
	Repair *record.Repair
	// Requester has the other names, such as former ones, of the user who asked for the Repair.
	Requester []string
	// Approved reports whether the approval in a merge's record is valid, with its owners and waivers. If the function
	// is nil, no approval is valid.
	Approved func(record.Merge) bool
	// AtGates has the approvals at the gates of older commits. They approve the merges in their plans.
	AtGates rootstate.Quorum
	// Settled reports whether a stored report shows that a commit was approved at a gate after its merge. Web pages use
	// it instead of AtGates. It may be nil.
	Settled func(commit string) bool
	// Unchanged returns the members whose code does not run in the apply's first plan. It is a function because it is slow
	// for a large plan, and is nil until that plan is made.
	Unchanged func() map[string]bool
}

// ByRoot reports whether roots advance separately. In a release or a drift correction, they always apply together.
func (s Scope) ByRoot() bool { return s.Env.ByRoot && s.Path == rootstate.GreenApply }

// KindOf returns the kind of a gate of the environment.
func (s Scope) KindOf(name string) Kind { return KindOf(name, s.Env.Gate) }

// At returns the scope that the commit s.Merges[position] had while it was the newest.
func (s Scope) At(position int) Scope {
	s.Span = s.From(position)
	return s
}

// OpAt returns the op that names the gates of the commit s.Merges[position].
func (s Scope) OpAt(position int) string {
	return project.OpGreen(s.Merges[position].Commit, s.Project)
}

// ApprovesPlan reports whether a gate record of the commit s.Merges[position] is an approval that can cover later
// plans, as a pull request's approval does. If all roots apply together, that is true at the newest commit only for a
// hotfix, because its other gates are decided by comparing digests.
func (s Scope) ApprovesPlan(position int, line gate.Record) bool {
	if !line.IsResolution() || line.PlanDigest.IsZero() || line.Environment != s.Env.Name {
		return false
	}
	name := project.ParseGate(line.Gate)
	if position == 0 && !s.ByRoot() {
		return name.Suffix == project.HotfixSuffix
	}
	ownWave := position == 0 && name.Suffix == project.WaveSuffix && name.Parent == s.Env.WaveGate
	return ownWave || s.KindOf(line.Gate).OutlivesCommit()
}

// MayVote reports whether a gate record is a person's approval of a plan and its sources in an environment.
func MayVote(line gate.Record, env string) bool {
	isApproval := line.IsResolution() && line.Waives == ""
	namesPlan := !line.PlanDigest.IsZero() && line.Sources != ""
	return isApproval && namesPlan && cmp.Or(line.Environment, env) == env
}

// Related returns the ops whose owner approvals and waivers also count at the gates of the commit s.Merges[position].
func (s Scope) Related(position int) (r gate.Related) {
	if s.Path == rootstate.Correction {
		return r
	}
	commits := map[string]string{}
	for i, m := range s.Merges {
		ops := []string{s.OpAt(i)}
		if m.PR != nil {
			ops = append(ops, project.OpPull(*m.PR, s.Project))
		}
		for _, op := range ops {
			commits[op] = m.Commit
		}
		r.Ops = append(r.Ops, ops...)
	}
	r.Used = func(op, member string) bool {
		return commits[op] != "" && s.HasApplied(member, commits[op]) && !s.HasApplied(member, s.Merges[position].Commit)
	}
	return r
}

// RevokingOps returns the ops (commits and pull requests) at which a revocation also ends an approval that was given at
// the commit s.Merges[position]. doc is the approved plan, and may be nil.
//
// The result has the newer commits and the pull requests in that plan, because users revoke there once they no longer
// see the older gate. For an approval of a root's gate or of a pull request, it also has the commit itself, so that a
// revocation at the main gate ends that approval.
func (s Scope) RevokingOps(position int, approval gate.Record, doc *changeset.Document) (ops []string) {
	members := MembersOf(doc)
	_, _, ofPull := project.PullOf(approval.Op)
	endsWithMainGate := ofPull || s.KindOf(approval.Gate).SelectsRoots()
	then := s.At(position)
	for i, merge := range s.Merges {
		atOwnCommit := i == position && endsWithMainGate
		if i < position || atOwnCommit {
			ops = append(ops, s.OpAt(i))
		}
		m := s.Record(merge.Commit)
		if i < position || m == nil || m.PR == nil {
			continue
		}
		unrelated := s.ByRoot() && doc != nil && !s.Carries(*m, members...)
		if !unrelated && !then.isCancelled(merge, doc) {
			ops = append(ops, project.OpPull(*m.PR, s.Project))
		}
	}
	return ops
}

// Revokes reports whether a gate record from one of the RevokingOps revokes an approval.
func (s Scope) Revokes(line, approval gate.Record) bool {
	return line.Timestamp > approval.Timestamp && s.reaches(line, approval)
}

// RevokesUnread reports whether a gate record from one of the Related ops revokes an approval that is not on the ledger
// yet. It compares times, because a comment can be read long after it was written.
func (s Scope) RevokesUnread(line gate.Record, approval gate.Act) bool {
	nextSecond := gate.Timestamp(approval.At.Add(time.Second)) // forges give whole seconds
	later := cmp.Or(line.ActedAt, line.Timestamp) >= nextSecond
	return later && s.reaches(line, gate.Record{Op: approval.Op, Gate: approval.Gate, Environment: approval.Env})
}

// reaches reports whether a gate record is a revocation for the root and the environment of an approval.
func (s Scope) reaches(line, approval gate.Record) bool {
	if line.RevokedBy == "" {
		return false
	}
	otherRoot := line.Op == approval.Op && line.Gate != approval.Gate && s.KindOf(line.Gate).SelectsRoots()
	inEnv := line.Environment == "" || line.Environment == approval.Environment
	return !otherRoot && inEnv
}
