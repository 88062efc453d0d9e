package approving

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// standsFor reports whether a user who names one gate may mean another. An apply moves a plan of some roots from the
// environment's gate to one of its own, so as not to void the approval of the others.
func standsFor(named, actual string) bool {
	kind := applygates.KindOf(actual, named)
	return kind == applygates.Main || kind == applygates.Root
}

// askedAt returns the lines of the plans that lack an approval at a gate, and then at those that it stands for, newest
// first. An empty environment matches any. If now is zero, it includes the plans that have expired.
func (in HandApproval) askedAt(snap *ledger.Snapshot, lines []gate.Record, at gate.Act, now time.Time) (asked []report.Line, _ error) {
	gates, err := guards.WaitingGates(snap, project.LedgerPrefix(in.Project), lines, now)
	for _, g := range slices.Backward(gates) {
		inEnv := at.Env == "" || g.Line.Env == "" || g.Line.Env == at.Env
		switch {
		case !inEnv || g.Line.Digest.IsZero():
		case g.Line.Gate == at.Gate:
			asked = slices.Insert(asked, 0, g.Line)
		case standsFor(at.Gate, g.Line.Gate):
			asked = append(asked, g.Line)
		}
	}
	return asked, err
}

// waitingAt returns the first line of askedAt that still waits. The gate of a root gets no approval of its own when a
// plan of several roots is approved.
func (in HandApproval) waitingAt(snap *ledger.Snapshot, at gate.Act, now time.Time) (_ report.Line, found bool, _ error) {
	prefix := project.LedgerPrefix(in.Project)
	lines, err := guards.GateLines(snap, prefix, at.Op)
	if err != nil {
		return report.Line{}, false, err
	}
	asked, err := in.askedAt(snap, lines, at, now)
	for _, line := range asked {
		approvesPart := func(r gate.Record) bool {
			stillAsked := slices.ContainsFunc(asked, func(other report.Line) bool { return other.Gate == r.Gate })
			if !r.IsResolution() || stillAsked || r.Environment != line.Env || !standsFor(at.Gate, r.Gate) {
				return false
			}
			counts := gate.Evaluate(lines, gate.Query{Op: r.Op, Gate: r.Gate, Env: r.Environment, Digest: r.PlanDigest}).Satisfied
			plan, _ := guards.SideUnder(project.ApprovalRule{}, snap, prefix, r) // an unreadable plan has no parts
			return counts && in.isPartOf(snap, line, plan)
		}
		if line.Gate == at.Gate || !slices.ContainsFunc(lines, approvesPart) {
			return line, true, err
		}
	}
	return report.Line{}, false, err
}

// isPartOf reports whether a larger plan has exactly the code and the changes of a line's plan, for each root of that.
func (in HandApproval) isPartOf(snap *ledger.Snapshot, line report.Line, whole cover.Side) bool {
	part, err := guards.ApprovedSide(snap, project.LedgerPrefix(in.Project), line.Digest, line.Sources)
	if err != nil || part.Doc == nil || whole.Doc == nil {
		return false
	}
	members := applygates.MembersOf(part.Doc)
	same, err := whole.Doc.Only(members...)
	if err != nil || !digest.Same(same.Digest, line.Digest) {
		return false
	}
	differs := func(member string) bool {
		fingerprint := whole.Fingerprint(member)
		return fingerprint == "" || fingerprint != part.Fingerprint(member)
	}
	return !slices.ContainsFunc(members, differs)
}

// gateOfPlan returns the gate at which the approval's digest is asked for, if the named one stands for it, and otherwise
// the named one. Without a digest, it refuses an approval if only such another gate waits.
func (in HandApproval) gateOfPlan(snap *ledger.Snapshot, lines []gate.Record) (string, error) {
	a := in.Approval
	if a.Digest.IsZero() {
		waits, found, err := in.waitingAt(snap, a.Act, time.Time{})
		if err == nil && found && waits.Gate != a.Gate {
			err = in.anotherWaits(snap, "", waits)
		}
		return a.Gate, err
	}
	if asksFor(lines, a) {
		return a.Gate, nil
	}
	asked, err := in.askedAt(snap, lines, a.Act, time.Time{})
	for _, line := range asked {
		if digest.Same(line.Digest, a.Digest) {
			return line.Gate, err
		}
	}
	return a.Gate, err
}

// asksFor reports whether an approval's own gate last asked for its digest. Earlier approvals do not matter, because they
// may be too few, or by someone who may not approve.
func asksFor(lines []gate.Record, a gate.Approval) bool {
	pending := gate.Waiting(slices.DeleteFunc(slices.Clone(lines), gate.Record.IsResolution), time.Time{})
	return slices.ContainsFunc(pending, func(r gate.Record) bool {
		inEnv := a.Env == "" || r.Environment == a.Env
		return inEnv && r.Gate == a.Gate && digest.Same(r.PlanDigest, a.Digest)
	})
}

// anotherWaits returns the refusal that names the plan which waits, and the command that approves it.
func (in HandApproval) anotherWaits(snap *ledger.Snapshot, start string, line report.Line) error {
	offer := guards.OfferText(snap, project.LedgerPrefix(in.Project), line.Env, line)
	return repository.Refusef("%sanother plan waits at %s %s: %s. %s", start, line.Op, line.Gate, line.Digest, offer)
}

// waitingAfterMerge returns the line of the plan that waits for the approval's gate at one of the commits, which are
// newest first. It stops at an applied commit, because older gates no longer matter.
func (in HandApproval) waitingAfterMerge(snap *ledger.Snapshot, env string, commits []git.Commit) (_ report.Line, found bool, _ error) {
	for _, c := range commits {
		if applied, err := repository.ReadApply(snap, project.LedgerPrefix(in.Project), env, c.SHA); err != nil || applied != nil {
			return report.Line{}, false, err
		}
		waits, found, err := in.waitingAt(snap, gate.Act{Op: project.OpGreen(c.SHA, in.Project), Gate: in.Approval.Gate, Env: env}, time.Time{})
		if err != nil || found {
			return waits, found, err
		}
	}
	return report.Line{}, false, nil
}

// approvesReport reports whether the approval is of the whole plan in the approver's report.
func (in HandApproval) approvesReport() bool {
	a := in.Approval
	reported := in.Document != nil && in.Document.Verify() && digest.Same(in.Document.Digest, a.Digest)
	return reported && (a.Sources == "" || in.Shown.Side(in.Document).Has(a.Sources))
}

// checkUnseen handles an approval at the gate of a deployment or an Op. unseen reports that no plan with its digest is
// known, as before the first run. Such an approval is refused if another plan waits, because it is then a mistake.
func (in HandApproval) checkUnseen(snap *ledger.Snapshot, p manualPlan, lines []gate.Record, now time.Time) (unseen bool, _ error) {
	a := p.approval
	asked := slices.ContainsFunc(lines, func(l gate.Record) bool {
		return !l.IsResolution() && isAtGate(l, a.Act) && digest.Same(l.PlanDigest, a.Digest)
	})
	if project.OfChange(a.Op) || asked || p.waited || p.document != nil {
		return false, nil
	}
	waits, found, err := in.waitingAt(snap, a.Act, now)
	if err == nil && found {
		err = in.anotherWaits(snap, "not recorded: ", waits)
	}
	return true, err
}
