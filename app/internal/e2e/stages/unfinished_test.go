//go:build e2e || soak

package stages_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// refusedPlanner sends its change, and gets an error.
type refusedPlanner struct{ *valuePlanner }

func (p refusedPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (refusedPlanner) Apply(context.Context, engine.Planned, engine.Sink) (engine.Outcome, error) {
	return engine.Outcome{Error: "no quota"}, nil
}

// movingPlanner plans only to move a resource, in place of each update.
type movingPlanner struct{ *valuePlanner }

func (p movingPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p movingPlanner) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	planned, err := p.valuePlanner.Plan(ctx, t, sink)
	if len(planned.Part.Entries) > 0 {
		planned.Part.Entries = nil
		planned.Details.Moved = []terraform.Move{{From: "a.old", To: "a.x"}}
	}
	return planned, err
}

// rewriteLedger replaces a file, as someone who can push to the ledger could.
func rewriteLedger(e *estate, path, content string) {
	gittest.Write(e.t, e.remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{path: []byte(content)}})
	_, err := e.client().Snapshot(e.t.Context())
	e.check(err)
}

// hasUnfinished requires an audit without gaps, whose only unfinished run alice has approved.
func hasUnfinished(e *estate, audit auditing.Report, changes string) {
	e.t.Helper()
	if len(audit.Gaps) > 0 || len(audit.Unfinished) != 1 {
		e.t.Fatalf("gaps %+v, unfinished %+v", audit.Gaps, audit.Unfinished)
	}
	e.contains(audit.Unfinished[0].Changed.Describe(), changes)
	e.contains(fmt.Sprintf("%+v", audit.Unfinished[0].Approvals), "Approver:github:alice")
}

func TestTheAuditListsUnfinishedRuns(t *testing.T) {
	t.Parallel()
	const half = "changed app (1 updated); may have changed app (1 updated)"
	failHalfway := func(e *estate) {
		e.Drivers = halfPlanner{e.planner}
		e.edit(1, estateTF, "x = 1", "x = 2")
		e.edit(1, estateTF, "y = 1", "y = 2")
		e.approved(1, "z = 1", "z = 2")
		e.merge(1)
		e.contains(applying.Changed(e.apply("211")).String(), half+"; approved by github:alice")
		hasUnfinished(e, e.audit(), half)
	}
	for name, play := range map[string]func(*estate){
		"a failed run stays listed after a later one": func(e *estate) {
			failHalfway(e)
			e.Drivers = e.planner
			e.approved(2, "x = 2", "x = 3")
			e.merge(2)
			e.apply("322")
			audit := e.audit()
			hasUnfinished(e, audit, half)
			e.contains(audit.Applies[len(audit.Applies)-1].Changed.Describe(), "changed app (3 updated)")
		},
		"a run that only moves a resource is finished": func(e *estate) {
			e.Drivers = movingPlanner{e.planner}
			e.approved(1, "x = 1", "x = 2")
			e.merge(1)
			e.apply("211")
			audit := e.audit()
			if len(audit.Unfinished)+len(audit.Gaps) > 0 {
				e.t.Fatalf("gaps %+v, unfinished %+v", audit.Gaps, audit.Unfinished)
			}
			e.contains(audit.Applies[len(audit.Applies)-1].Changed.Describe(), "changed app (1 moved)")
		},
		"a revocation after the run is no gap": func(e *estate) {
			failHalfway(e)
			e.revoke("pr-1")
			hasUnfinished(e, e.audit(), half)
		},
		"a missing approval is a gap": func(e *estate) {
			failHalfway(e)
			rewriteLedger(e, gate.Path("", "pr-1"), "\n")
			e.contains(fmt.Sprint(e.audit().Gaps), "app is not covered in the run of")
		},
		"an approved update does not cover a destroy": func(e *estate) {
			failHalfway(e)
			path := e.git("ls-tree", "-r", "--name-only", ledger.Branch, "_changes")
			rewriteLedger(e, path, strings.Replace(e.git("show", ledger.Branch+":"+path), `"update"`, `"delete"`, 1))
			e.contains(fmt.Sprint(e.audit().Gaps), "no approved plan has the change delete a.x")
		},
		"a run without an end may have changed something": func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			var during auditing.Report
			e.planner.before = func(string) error {
				during = e.audit()
				return nil
			}
			e.ends(0, "11121")
			hasUnfinished(e, during, "may have changed b (1 updated)")
			if left := e.audit().Unfinished; len(left) > 0 {
				e.t.Errorf("after its end: %+v", left)
			}
		},
	} {
		if testenv.Soak {
			t.Run(name+" as a whole", func(t *testing.T) {
				t.Parallel()
				play(newEstate(t, "b", "c"))
			})
		}
		t.Run(name+" by root", func(t *testing.T) {
			t.Parallel()
			play(newEstateByRoot(t, "", "b", "c"))
		})
	}
}
