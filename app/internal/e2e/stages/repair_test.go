//go:build e2e || soak

package stages_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// askToReplace requests a replacement in b as carol.
func (e *estate) askToReplace(address string) {
	e.t.Helper()
	e.askFor(record.Repair{Root: "b", Replace: []string{address}, By: "github:carol"})
}

func (e *estate) askFor(r record.Repair) {
	e.t.Helper()
	env, err := repairing.Find(e.t.Context(), e.Stage, e.client(), "main", "prod")
	e.check(err)
	r.PR, r.Comment, r.At = 1, e.NewID(), e.Now()
	e.check(env.Request(e.t.Context(), "", r, record.Account{}))
	e.check(env.Request(e.t.Context(), "", r, record.Account{})) // a comment may be read twice
}

func (e *estate) nextRepair() (*repairing.Result, error) {
	return repairing.Next(e.t.Context(), e.Stage, applying.ApplyInput{Client: e.client(), Branch: "main", Env: "prod", Dir: e.t.TempDir()})
}

// repairs runs the one repair that is due, and compares how many replacements have started.
func (e *estate) repairs(want record.RepairStatus, replaced int) *repairing.Result {
	e.t.Helper()
	r, err := e.nextRepair()
	if err != nil || r == nil || r.Status != want || e.planner.replaced != replaced {
		e.t.Fatalf("%+v after %d replacements, want %s after %d: %v", r, e.planner.replaced, want, replaced, err)
	}
	if again, err := e.nextRepair(); again != nil || err != nil {
		e.t.Fatalf("it ran again: %+v, %v", again, err)
	}
	return r
}

func (e *estate) approveRepair(login string, r *repairing.Result) error {
	_, err := e.tryApprove(r.Apply.Op, r.Apply.Report.Digest, approving.HandApproval{Approval: gate.Approval{Act: gate.Act{By: "github:" + login}, Sources: r.Apply.Set.Shown().Hash()}})
	return err
}

func (e *estate) approvedReplacement() *repairing.Result {
	e.t.Helper()
	e.askToReplace("a.b")
	r := e.repairs(record.RepairWaiting, e.planner.replaced)
	e.check(e.approveRepair("alice", r))
	return r
}

func storeRepair(e *estate, r record.Repair) {
	e.check(repository.Pushed(e.client().Ledger.Update(e.t.Context(), "Edit", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return repository.RepairFiles(snap, "", r)
	})))
}

func (e *estate) audit() auditing.Report {
	e.t.Helper()
	d, err := e.client().Declaration(e.t.Context(), e.tip)
	e.check(err)
	result, err := auditing.Run(e.t.Context(), e.client(), d)
	e.check(err)
	return result
}

func TestReplacements(t *testing.T) {
	t.Parallel()
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"an approval outlives other merges, and is used once": inSoak(func(e *estate) {
			r := e.approvedReplacement()
			e.mergeUnapproved(1, rootC, "1", "2")
			e.mergeApproved(2, estateTF, "x = 1", "x = 2")
			waiting := e.ends(3, "21111")
			e.repairs(record.RepairDone, 1)
			e.contains(fmt.Sprint(e.approveRepair("alice", r)), "not an open request")
			e.askToReplace("a.b")
			e.repairs(record.RepairWaiting, 1)
			e.ends(3, "21111")
			e.check(e.approveRoot("alice", "", waiting))
			e.ends(0, "21112")
			if a := e.audit(); len(a.Gaps) > 0 || len(a.Repairs) != 2 || a.Repairs[0].Approvals[0].Approver != "github:alice" {
				e.t.Errorf("%+v", a)
			}
		}),
		"the requester cannot approve": func(e *estate) {
			e.askToReplace("a.b")
			r := e.repairs(record.RepairWaiting, 0)
			e.contains(fmt.Sprint(e.approveRepair("carol", r)), "would not count")
			e.base.Forge = nil // without a forge, only the gate checks
			e.check(e.approveRepair("carol", r))
			e.base.Forge = e.forge
			e.repairs(record.RepairWaiting, 0)
		},
		"the audit checks that too": inSoak(func(e *estate) {
			e.approvedReplacement()
			r := e.repairs(record.RepairDone, 1).Repair
			r.By = "github:alice"
			storeRepair(e, r)
			if gaps := e.audit().Gaps; len(gaps) != 1 || gaps[0].Code != string(gate.CodeAuthor) {
				e.t.Errorf("%+v", gaps)
			}
		}),
		"new code needs a new approval": inSoak(func(e *estate) {
			e.approvedReplacement()
			e.mergeUnapproved(1, rootB, "= 1", "= 1\n# runs other")
			e.ends(0, "11111")
			e.check(e.approveRepair("alice", e.repairs(record.RepairWaiting, 0)))
			e.repairs(record.RepairDone, 1)
		}),
		"a revoked approval does not count": func(e *estate) {
			e.revoke(e.approvedReplacement().Apply.Op)
			e.repairs(record.RepairWaiting, 0)
		},
		"a root that is behind is not replaced": func(e *estate) {
			e.approvedReplacement()
			e.mergeUnapproved(1, rootB, "1", "2")
			e.ends(3, "11111")
			e.contains(e.repairs(record.RepairFailed, 0).Problem, "waits for an approval")
		},
		"an unknown address fails": inSoak(func(e *estate) {
			e.askToReplace("a.q")
			e.contains(e.repairs(record.RepairFailed, 0).Apply.Report.Members[0].Error, "no resource instance a.q")
		}),
		"a freeze delays it": inSoak(func(e *estate) {
			e.approvedReplacement()
			e.freeze("b")
			e.repairs(record.RepairWaiting, 0)
			e.editHolds(func(h *record.Holds) { h.Release(nil, record.Frozen) })
			e.repairs(record.RepairDone, 1)
		}),
		"a failure ends it, and holds no merge": inSoak(func(e *estate) {
			e.approvedReplacement()
			e.failRoot("b")
			e.repairs(record.RepairFailed, 1)
			e.planner.before = nil
			e.mergeApproved(1, rootB, "1", "2")
			e.ends(0, "11121")
		}),
		"one that was killed is not repeated": func(e *estate) {
			r := e.approvedReplacement().Repair
			e.planner.before = func(string) (err error) {
				r, err = record.ParseRepair([]byte(e.git("show", "chant/lifecycle:"+record.RepairPath("", 1))))
				return err
			}
			e.repairs(record.RepairDone, 1)
			storeRepair(e, r) // as a kill would leave it
			e.contains(e.repairs(record.RepairFailed, 1).Problem, "interrupted")
		},
		"it expires": inSoak(func(e *estate) {
			e.approvedReplacement()
			e.Now = func() time.Time { return time.Now().AddDate(0, 0, 8) }
			e.repairs(record.RepairExpired, 0)
		}),
	})
}
