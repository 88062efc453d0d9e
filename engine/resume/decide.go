package resume

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
)

// Place identifies the new apply that would resume from a [Record].
type Place struct {
	Env, Op, Gate, Head, Base string
	FanOut                    digest.Digest // the digest of the selected components
	Promote                   bool
}

// Empty reports that no component applied or failed, so there is nothing to resume.
// A failed component may have made some of its changes.
func (r Record) Empty() bool { return len(r.Completed) == 0 && len(r.Failed) == 0 }

// Of returns why the record is not for the apply p, or "" if it is. It is the first check, and needs nothing from the
// ledger.
func (r Record) Of(p Place) string {
	a := r.Apply()
	switch {
	case p.Promote != (r.Promote != nil):
		return "it is a record of " + map[bool]string{false: "pr-apply", true: "promote"}[r.Promote != nil]
	case a.Env != p.Env:
		return fmt.Sprintf("it is for env %s, but this apply is for %s", a.Env, p.Env)
	case a.Head != p.Head:
		return fmt.Sprintf("it is for commit %.12s, but this apply is for %.12s", a.Head, p.Head)
	case a.Base != p.Base:
		return fmt.Sprintf("its base is commit %.12s, but this apply's is %.12s", a.Base, p.Base)
	case a.Op != p.Op:
		return fmt.Sprintf("it is for op %s, but this apply is for %s", a.Op, p.Op)
	case a.Gate != p.Gate:
		return fmt.Sprintf("it is for gate %s, but this apply is for %s", a.Gate, p.Gate)
	case !digest.Same(r.Digest, p.FanOut):
		return "it selected different components"
	}
	return ""
}

// Plan is a fresh plan of every member, at the commit of the [Record].
type Plan struct {
	cover.Side

	Nothing   map[string]bool   // the members whose planner reports nothing to apply
	Component map[string]string // by member
	Reads     map[string][]Read // by member
	// Later marks the members of gated waves after the first. Each is planned and decided again when its wave is reached,
	// so it does not matter whether it is covered now.
	Later map[string]bool
}

// Approved is the current state, on the ledger, of the approvals that a [Record] relies on.
type Approved struct {
	// Stands reports that the gate still has a valid approval of the record's digest. Document is that plan from the
	// ledger, with its approved sources. Its Doc is nil if the ledger lacks the plan, or has a different one.
	Stands   bool
	Document cover.Side
	// Merges are the approved merges of the range, newest first.
	Merges []cover.Merge
	// Gates has, by component, the approved plan of each gate in the record whose approval is still valid.
	Gates map[string]cover.Side
}

// Accept decides whether an apply may resume from a record that has passed [Record.Of]. covered says for each member
// whether it may apply now; completed members have nothing to apply. reason is the first condition that fails, or "" if
// the record is accepted.
func (r Record) Accept(p Plan, ledger Approved) (covered cover.Report, reason string) {
	for _, reason := range []string{r.stands(p, ledger), r.CompletedIsDone(p), r.readsAreThose(p)} {
		if reason != "" {
			return cover.Report{}, reason
		}
	}
	nothing := map[string]bool{}
	for _, m := range p.Doc.Members {
		nothing[m.Member] = p.Nothing[m.Member] || r.completed(p, m.Member)
	}
	switch r.Apply().Via {
	case record.ViaMerges:
		covered = cover.Decide(ledger.Merges, p.Side, nothing)
	case record.ViaRelease:
		covered = byGates(ledger.Gates, p, nothing)
	default:
		covered = cover.ByApproved(ledger.Document, p.Side, nothing)
	}
	for _, v := range covered.Uncovered() {
		if p.Later[v.Member] {
			continue
		}
		return covered, fmt.Sprintf("%s is not covered by what was approved: %s", v.Member, v.Reason)
	}
	return covered, ""
}

// byGates compares each member with the plan that was approved at its component's gate. A member without such a plan
// counts as covered, because its gate, if it has one, is decided when it starts.
func byGates(approved map[string]cover.Side, p Plan, nothing map[string]bool) cover.Report {
	var report cover.Report
	for _, m := range p.Doc.Members {
		side, gated := approved[p.Component[m.Member]]
		v := cover.Verdict{Member: m.Member, Status: cover.Covered}
		switch {
		case cover.Nothing(p.Doc, m.Member, nothing[m.Member]):
			v.Status = cover.NothingToDo
		case gated:
			if ok, reason := cover.PlanCoveredBy(side, p.Side, m.Member); !ok {
				v.Status, v.Reason = cover.Uncovered, reason
			}
		}
		report.Members = append(report.Members, v)
	}
	return report
}

func (r Record) completed(p Plan, member string) bool {
	return slices.Contains(r.Completed, p.Component[member])
}

// stands returns why an approval that the record relies on is no longer valid, or "" if all still are.
func (r Record) stands(p Plan, ledger Approved) string {
	a := r.Apply()
	if a.Via == record.ViaGate {
		switch {
		case !ledger.Stands:
			return fmt.Sprintf("the approval of %s at %s %s is no longer valid", a.Digest.Short(), a.Op, a.Gate)
		case ledger.Document.Doc == nil:
			return fmt.Sprintf("the document approved as %s is not on the ledger; to store it, approve in a comment or pass the plan's report directory with --from", a.Digest.Short())
		case !digest.Same(ledger.Document.Doc.Digest, a.Digest) || !ledger.Document.Doc.Verify():
			return fmt.Sprintf("the document on the ledger is not the one approved as %s", a.Digest.Short())
		}
		return ""
	}
	for _, g := range a.Gates {
		if _, stands := ledger.Gates[g.Op]; !stands && !slices.Contains(r.Completed, g.Op) {
			return fmt.Sprintf("the approval of %s at %s %s is no longer valid", g.Digest.Short(), g.Op, g.Gate)
		}
	}
	for _, m := range a.Merges {
		if open := slices.ContainsFunc(m.Members, func(name string) bool { return !r.completed(p, name) }); !open {
			continue
		}
		stands := slices.ContainsFunc(ledger.Merges, func(now cover.Merge) bool {
			return now.PR == m.PR && now.Op == m.Op && now.Gate == m.Gate && digest.Same(now.Digest, m.Digest) && !now.Revoked
		})
		if !stands {
			return fmt.Sprintf("the approval of #%d, which covered the remaining changes, is no longer valid", m.PR)
		}
	}
	return ""
}

// CompletedIsDone returns "" if the components that the record lists as applied have no changes in the fresh plan.
// Otherwise it says which one has changes, or is no longer planned.
func (r Record) CompletedIsDone(p Plan) string {
	for _, c := range r.Completed {
		found := false
		for _, m := range p.Doc.Members {
			if p.Component[m.Member] != c {
				continue
			}
			found = true
			// Ignore the planner's own answer, because an output such as a time changes in every plan although it was
			// applied.
			if !cover.Nothing(p.Doc, m.Member, true) {
				return fmt.Sprintf("%s applied, but its new plan has changes", m.Member)
			}
		}
		if !found {
			return fmt.Sprintf("%s applied, but is not planned any more", c)
		}
	}
	return ""
}

// readsAreThose returns "" if each member reads the same upstream values as when it was approved, and otherwise says what
// differs. A value from the member's own group was unknown then, so the coverage check decides about it.
func (r Record) readsAreThose(p Plan) string {
	for _, m := range p.Doc.Members {
		if p.Later[m.Member] {
			continue
		}
		now, then := p.Reads[m.Member], r.Apply().Reads[m.Member]
		for _, read := range now {
			within := Read{From: read.From, Output: read.Output, Hash: Within}
			if !slices.Contains(then, read) && !slices.Contains(then, within) {
				return fmt.Sprintf("%s reads %s.%s, which has changed since its approved plan", m.Member, read.From, read.Output)
			}
		}
		if len(now) != len(then) {
			return fmt.Sprintf("%s reads other outputs than in its approved plan", m.Member)
		}
	}
	return ""
}
