package applying

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/run"
)

// tryResume continues an unfinished apply under its original approvals, and reports whether it did. If the resume
// record does not fit, nothing changes, and unused says why.
func (rn *runner) tryResume(ctx context.Context) (taken bool, unused []string, err error) {
	a := rn.apply
	r := rn.in.stopped()
	if r == nil || r.Empty() || len(a.Ahead) > 0 { // once roots are at different commits, a record cannot tell which approvals they have used
		return false, nil, nil
	}
	reason := r.Of(a.place())
	if reason == "" {
		approved, who, err := rn.stillApproved(ctx, *r)
		if err != nil {
			return false, nil, err
		}
		for _, m := range rn.approved {
			m.Attempted = a.Unfinished != nil && a.position(a.Unfinished.Commit) >= 0 && a.position(a.Unfinished.Commit) <= a.position(m.Commit)
			approved.Merges = append(approved.Merges, m)
		}
		var covered cover.Report
		if covered, reason = r.Accept(freshPlan(a), approved); reason == "" {
			reason = needsRound(a, covered)
		}
		if reason == "" {
			return true, nil, rn.resumeFrom(ctx, *r, covered, who)
		}
	}
	if rn.in.Resume == nil {
		return false, nil, nil
	}
	if old := r.Apply(); len(r.Failed) == 0 { // the file may be left over from a finished apply
		if _, finished, err := rn.snap.Read(record.AppliesPath(a.Prefix, old.Env, old.Head)); err == nil && finished {
			return false, nil, nil
		}
	}
	return false, []string{"the resume record is not used: " + reason + ". Everything is planned and checked again"}, nil
}

// needsRound returns why a resume record cannot be used, or "". A root whose inputs changed needs a new approval, even
// if they have changed back.
func needsRound(a *Apply, covered cover.Report) string {
	if a.gated() || a.Release != nil { // here such roots wait at a wave's or a component's gate
		return ""
	}
	moved := a.moved(nil)
	for _, v := range covered.Members {
		if v.Status == cover.Covered && len(moved[v.Member]) > 0 {
			return v.Member + " waits for its round"
		}
	}
	return ""
}

// stopped returns the progress to resume from: the resume record, or else the previous apply.
func (in ApplyInput) stopped() *resume.Record {
	switch {
	case in.Resume != nil || in.Earlier == nil:
		return in.Resume
	case in.Earlier.Passes() == nil: // it never started, so pass on the progress before it
		return in.Earlier.Stopped
	}
	r := in.Earlier.ResumeRecord()
	return &r
}

func (a *Apply) place() resume.Place {
	return resume.Place{Env: a.Policy.Env.Name, Op: a.Op, Gate: a.Policy.Env.Gate, Head: a.Commit, Base: a.Base, FanOut: a.FanOut, Promote: a.Release != nil}
}

// followRecord loads from a resume record which roots have applied, and whose inputs have changed. The latter need a
// new approval even if the record cannot be resumed.
func followRecord(a *Apply, r *resume.Record) {
	if r == nil || r.Of(a.place()) != "" {
		return
	}
	for name, m := range a.Set.Members {
		if !slices.Contains(r.Completed, m.Component) {
			if then, planned := r.Apply().Reads[name]; planned {
				holdMoved(a, name, movedSince(m, plannedWith(then)))
			}
			continue
		}
		if _, known := a.Before.Applied[name]; known {
			continue
		}
		reads := []run.InputRead{}
		for _, read := range r.Apply().Reads[name] {
			reads = append(reads, run.InputRead{From: read.From, Output: read.Output, Hash: read.Hash})
		}
		if a.Before.Applied == nil {
			a.Before.Applied = map[string][]run.InputRead{}
		}
		a.Before.Applied[name] = reads
	}
}

// holdMoved notes that a root's inputs have changed since an earlier apply, so that it waits for a round. With gated
// waves there are no rounds, because each wave is planned again.
func holdMoved(a *Apply, member string, moved []run.InputRead) {
	if _, known := a.Before.Held[member]; known || len(moved) == 0 || a.gated() {
		return
	}
	if a.Before.Held == nil {
		a.Before.Held = map[string][]run.InputRead{}
	}
	a.Before.Held[member] = moved
}

// plannedWith returns a stand-in for a root's earlier plan, which has only the upstream outputs that a resume record
// lists.
func plannedWith(reads []resume.Read) *planning.PlannedMember {
	m := &planning.PlannedMember{}
	for _, r := range reads {
		switch r.Hash {
		case "":
			m.Unknown = append(m.Unknown, project.Read{Component: r.From, Output: r.Output})
		case resume.Within:
			m.Within = append(m.Within, run.InputRead{From: r.From, Output: r.Output})
		default:
			m.Reads = append(m.Reads, run.InputRead{From: r.From, Output: r.Output, Planned: run.NotKept, Hash: r.Hash})
		}
	}
	return m
}

// appliedBefore returns the components that earlier runs applied. It only affects grouping.
func appliedBefore(a *Apply, r *resume.Record) []string {
	names := slices.Clone(a.Before.Components)
	if r != nil && r.Apply().Head == a.Commit {
		names = append(names, r.Completed...)
	}
	return names
}

// doneBefore returns the components that earlier applies of the commit completed, or nil.
func doneBefore(a *Apply) *report.Resumed {
	var names []string
	nothing := a.Set.Nothing()
	for name, m := range a.Set.Members {
		if m.Done && nothing[name] && !slices.Contains(names, m.Component) {
			names = append(names, m.Component)
		}
	}
	for name, m := range a.Set.Members {
		if !nothing[name] {
			names = lists.Without(names, []string{m.Component})
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return &report.Resumed{Applied: names}
}

// stillApproved checks, without writing, that the record's approval is valid, and loads the
// approved plan.
func (rn *runner) stillApproved(ctx context.Context, r resume.Record) (approved resume.Approved, who []string, err error) {
	a := rn.apply
	switch r.Apply().Via {
	case record.ViaMerges:
		return approved, nil, nil
	case record.ViaRelease:
		approved.Gates, err = rn.validGates(ctx, r.Apply().Gates)
		return approved, nil, err
	}
	d, side, err := rn.asker().approvedAt(ctx, rn.snap, Opened{Gate: a.Policy.Env.Gate, Digest: r.Apply().Digest}, a.Set)
	return resume.Approved{Stands: d.Open, Document: side}, d.ApprovedBy(), err
}

// resumeFrom starts applying a record's remaining roots.
func (rn *runner) resumeFrom(ctx context.Context, r resume.Record, covered cover.Report, who []string) error {
	a := rn.apply
	for _, m := range a.Set.Members {
		m.Done = slices.Contains(r.Completed, m.Component)
	}
	progress := "resuming: the earlier approval covers the remaining changes"
	if len(r.Completed) > 0 {
		a.Resumed = &report.Resumed{Applied: r.Completed}
		progress = fmt.Sprintf("resuming: already applied %s; the rest applies under the original approvals", strings.Join(r.Completed, ", "))
	}
	if a.Unfinished != nil && a.Unfinished.ApprovedBy == nil { // after a crash or an old version, the ledger lacks them
		a.Unfinished.ApprovedBy = r.Apply().ApprovedBy
	}
	a.setCover(covered)
	if hasNothingLeft(a, covered, rn.Now()) {
		return rn.nothingToApply(ctx)
	}
	if rn.in.Progress != nil {
		rn.in.Progress(progress)
	}
	var err error
	a.State, err = a.newState(a.Set, a.digest())
	if err != nil {
		return err
	}
	a.allow(r.Apply().Via, a.rely(covered))
	if a.State.Via == record.ViaGate {
		a.State.Digest = r.Apply().Digest
		a.Opened = []Opened{{Gate: a.Policy.Env.Gate, Digest: r.Apply().Digest}}
		a.Approval = report.Approval{Status: report.Approved, ApprovedBy: who, Approved: &r.Apply().Digest}
	}
	if a.Release != nil {
		return holdForRounds(a)
	}
	return nil
}

// freshPlan returns the new plan for comparison with a resume record.
func freshPlan(a *Apply) resume.Plan {
	p := a.Set
	plan := resume.Plan{Side: a.sideOf(p), Nothing: p.Nothing(), Component: map[string]string{}, Reads: recordedReads(p), Later: map[string]bool{}}
	for name, m := range p.Members {
		plan.Component[name] = m.Component
		first := len(p.Selection.Waves) > 0 && slices.Contains(p.Selection.Waves[0], m.Component)
		_, held := a.Before.Held[name]
		plan.Later[name] = a.gated() && !first || a.isHole(name) || a.Release != nil && held
	}
	return plan
}
