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

// Scope is what the gates of one commit are about: its merges, and the rules of its environment.
type Scope struct {
	rootstate.Span

	Member string // of the workspace
	Env    project.Env
	// ReviewRules reports that nobody may approve their own change.
	ReviewRules bool
	Path        rootstate.Path
	// Repair is the request that a correction carries out, or nil.
	Repair *record.Repair
	// Requester has the other names of the account that asked for it.
	Requester []string
	// Approved reports whether the approval in a merge's record is valid, with its owners and waivers. If it is nil, none is.
	Approved func(record.Merge) bool
	// AtGates has the approvals at the gates of older commits. They approve the merges in their plans.
	AtGates rootstate.Quorum
	// Settled takes its place for display, where a stored report says which commits they approve. It may be nil.
	Settled func(commit string) bool
	// Unchanged returns the members whose code does not run in the first plan, which is slow for a large one.
	// It is nil before that plan is made.
	Unchanged func() map[string]bool
}

// ByRoot reports whether roots advance separately. A release or a correction applies as a whole.
func (s Scope) ByRoot() bool { return s.Env.ByRoot && s.Path == rootstate.GreenApply }

// KindOf returns the kind of a gate of the environment.
func (s Scope) KindOf(name string) Kind { return KindOf(name, s.Env.Gate) }

// At returns the scope that the commit at a position had, before newer ones overtook it.
func (s Scope) At(position int) Scope {
	s.Span = s.From(position)
	return s
}

// OpAt returns the op of the gates of the commit at a position.
func (s Scope) OpAt(position int) string { return project.OpGreen(s.Merges[position].Commit, s.Member) }

// ApprovesPlan reports whether a line at the gates of the commit at a position can cover later plans, as the
// approval of a merge does. In an apply as a whole, the newest commit's gates are decided by their digests
// instead, except for hotfixes.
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

// MayVote reports whether a line is a person's approval of a plan and its sources in an environment.
func MayVote(line gate.Record, env string) bool {
	return line.IsResolution() && line.Waives == "" && !line.PlanDigest.IsZero() && line.Sources != "" && cmp.Or(line.Environment, env) == env
}

// Related returns the ops whose owners and waivers count at the gates of the commit at a position.
func (s Scope) Related(position int) (r gate.Related) {
	if s.Path == rootstate.Correction {
		return r
	}
	commits := map[string]string{}
	for i, m := range s.Merges {
		ops := []string{s.OpAt(i)}
		if m.PR != nil {
			ops = append(ops, project.OpPull(*m.PR, s.Member))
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

// RevokingOps returns the ops at which a revocation ends an approval of doc at the commit at a position: those of
// the pull requests in that plan, and of newer commits. People revoke there, because they no longer see the
// overtaken gate. The gate of a root also ends with a revocation at its commit's main gate, and so does a pull
// request's share in a quorum. doc may be nil.
func (s Scope) RevokingOps(position int, approval gate.Record, doc *changeset.Document) (ops []string) {
	members := MembersOf(doc)
	_, _, ofPull := project.PullOf(approval.Op)
	then := s.At(position)
	for i, merge := range s.Merges {
		if i < position || i == position && (ofPull || s.KindOf(approval.Gate).SelectsRoots()) {
			ops = append(ops, s.OpAt(i))
		}
		m := s.Record(merge.Commit)
		if i < position || m == nil || m.PR == nil {
			continue
		}
		leftOut := s.ByRoot() && doc != nil && !s.Carries(*m, members...) || then.isCancelled(merge, doc)
		if !leftOut {
			ops = append(ops, project.OpPull(*m.PR, s.Member))
		}
	}
	return ops
}

// Revokes reports whether a line of one of the RevokingOps ends an approval.
func (s Scope) Revokes(line, approval gate.Record) bool {
	return line.Timestamp > approval.Timestamp && s.reaches(line, approval)
}

// RevokesUnread reports whether a line of one of the Related ops ends an approval that is not on the ledger yet.
// A comment can be read long after it was written, so the order of the ledger does not decide.
func (s Scope) RevokesUnread(line gate.Record, approval gate.Act) bool {
	nextSecond := gate.Timestamp(approval.At.Add(time.Second)) // forges give whole seconds
	later := cmp.Or(line.ActedAt, line.Timestamp) >= nextSecond
	return later && s.reaches(line, gate.Record{Op: approval.Op, Gate: approval.Gate, Environment: approval.Env})
}

// reaches reports whether a line is a revocation for the root and the environment of an approval.
func (s Scope) reaches(line, approval gate.Record) bool {
	if line.RevokedBy == "" {
		return false
	}
	otherRoot := line.Op == approval.Op && line.Gate != approval.Gate && s.KindOf(line.Gate).SelectsRoots()
	return !otherRoot && (line.Environment == "" || line.Environment == approval.Environment)
}
