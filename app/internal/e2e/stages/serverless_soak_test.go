//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

func TestApproveWithoutReport(t *testing.T) {
	t.Parallel()
	runEstates(t, map[string]func(*estate){
		"by head, behind another merge": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			r := e.plan(1).Report
			e.approved(2, "y = 1", "y = 2")
			other := e.merge(2)
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{Approval: gate.Approval{Head: r.Head}})
			e.check(err)
			e.merge(1)
			e.applyAt(other.Commit)
			e.apply("221")
		},
		"by the note": func(e *estate) {
			r := planJob(e, "x = 1", "x = 2")
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.counts("211")
		},
		"a local report of a later head is not what was approved": func(e *estate) {
			r := planJob(e, "x = 1", "x = 2")
			e.edit(1, estateTF, "reviewed", "unreviewed")
			later := e.plan(1).Set
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{Approval: gate.Approval{Head: r.Head}, Document: later.Document, Shown: later.Shown()})
			e.check(err)
			e.lost("111", "changed in the pull request after the approval")
		},
		"the environment's vars changed since": func(e *estate) {
			r := planJob(e, "x = 1", "x = 2")
			_, err := e.tryApprove(r.Op, r.Digest, approving.HandApproval{})
			e.check(err)
			e.edit(2, "chant.workspace.json", `"applyOnMerge"`, `"vars": {"command": "unreviewed"}, "applyOnMerge"`)
			e.merge(2)
			e.merge(1)
			e.apply("111")
		},
		"after the merge, and revoked by the same name": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			_, err := e.tryApprove("pr-1", e.apply("111").Report.Digest, approving.HandApproval{})
			e.check(err)
			_, err = approving.OpsToRevoke(e.t.Context(), e.client(), &project.Declaration{}, "", gate.Act{Op: "pr-1", Gate: "pr-aply"})
			e.contains(fmt.Sprint(repository.ForUser(err)), "nothing was revoked")
			e.revoke("pr-1")
			e.apply("111")
		},
		"what cannot count is refused": func(e *estate) {
			e.edit(1, estateTF, "x = 1", "x = 2")
			old := e.plan(1).Report.Digest
			refused := func(op, env, want string) {
				_, err := e.tryApprove(op, old, approving.HandApproval{Approval: gate.Approval{Act: gate.Act{Env: env}}})
				e.contains(fmt.Sprint(repository.ForUser(err)), want)
			}
			refused("pr-1", "", "--head")
			refused("pr-1", "prdo", "declares no environment prdo")
			refused("green-000000000000", "", "no plan waits")
			e.edit(1, estateTF, "x = 2", "x = 3")
			e.merge(1)
			refused(e.apply("111").Op, "", "another plan waits")
			refused("pr-1", "", "is merged")
		},
	})
}
