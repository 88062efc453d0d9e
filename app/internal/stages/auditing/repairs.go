package auditing

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Repair is a requested replacement, drift correction or release of a state lock, with the approvals that it used.
type Repair struct {
	record.Repair

	Project   string          `json:"member,omitempty"`
	Approvals []Approval      `json:"approvals"`
	Changed   changelog.Roots `json:"changed,omitzero"`
}

// checkRepairs verifies each gate that a replacement passed, with its requester as the author.
func (e *environment) checkRepairs(ctx context.Context) error {
	all, err := repository.ReadRepairs(e.snap, e.prefix)
	if err != nil {
		e.gap("", codeUnreadable, err.Error())
	}
	for i, r := range all {
		if r.Env != e.name {
			continue
		}
		t := &tracer{environment: e, approvals: []Approval{}}
		for _, g := range r.Passed {
			if err := t.checkRepairGate(ctx, project.OpRepair(i+1, e.projectName), r.By, g); err != nil {
				return err
			}
		}
		roots := e.takeRepaired(i + 1)
		replaced := len(r.Replace) > 0 && r.Status == record.RepairDone // a drift repair may change nothing
		if len(r.Passed) == 0 && (replaced || len(roots) > 0 || r.Replaced || r.Status == record.RepairRunning) {
			e.gap("", string(gate.CodeNotApproved), fmt.Sprintf("repair %d started without an approval", r.Number))
		}
		e.report.Repairs = append(e.report.Repairs, Repair{Repair: r, Project: e.projectName, Approvals: t.approvals, Changed: roots})
	}
	return nil
}

func (t *tracer) checkRepairGate(ctx context.Context, op, requester string, g record.PassedGate) (err error) {
	t.record = record.Apply{Commit: g.Commit, Base: g.Commit, Timestamp: gate.Timestamp(g.At)}
	if g.Central != nil {
		t.record.Central = *g.Central
	}
	if _, known := t.index[g.Commit]; !known {
		t.fail(codeOffBranch, op+" ran at a commit that is not on the environment's branch")
		return nil
	}
	t.policy, err = t.policyOf(ctx, t.record)
	if err != nil {
		return err
	}
	q := gate.Query{Op: op, Gate: g.Gate.Gate, Env: t.name, Digest: g.Digest, Rule: t.policy.Rule(op, g.Gate.Gate)}
	v, err := t.decide(q, gate.Facts{Sources: g.Sources}, excluding([]string{requester}))
	if t.count(q, v); !v.Open {
		t.fail(string(v.Code), op+" "+q.Gate+": "+v.Message)
	}
	return err
}
