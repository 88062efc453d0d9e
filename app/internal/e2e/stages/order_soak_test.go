//go:build soak

package stages_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

func TestAHotfixGoesAheadOfEarlierEnvironments(t *testing.T) {
	t.Parallel()
	runInOrder(t, bothModes, map[string]func(*estate){
		"with a reason and an approver": func(e *estate) {
			e.mergeForBoth(1, "1", "2")
			a := e.ends(3, "11111")
			e.contains(a.Report.Message, "c waits for dev")
			if err := e.approveHotfix("alice", report.ReasonPlaceholder, a); !errors.Is(err, approving.ErrNoReason) {
				e.t.Errorf("without a reason: %v", err)
			}
			if e.approveHotfix("bob", "outage", a) == nil {
				e.t.Error("the author approved the hotfix")
			}
			e.due(false)
			e.check(e.approveHotfix("alice", "outage", a))
			e.due(true)
			e.ends(0, "11112")
			audit := e.audit()
			if len(audit.Gaps) > 0 || !strings.Contains(fmt.Sprintf("%+v", audit.Applies), "Hotfix:outage") {
				e.t.Errorf("the audit has %+v", audit)
			}
		},
		"only for its plan, and until it is revoked": func(e *estate) {
			e.mergeForBoth(1, "1", "2")
			e.check(e.approveHotfix("alice", "outage", e.ends(3, "11111")))
			e.mergeForBoth(2, "2", "3")
			a := e.ends(3, "11111")
			e.check(e.approveHotfix("alice", "outage", a))
			_, err := approving.Revoke(e.t.Context(), e.Stage, e.client(), approving.Revocation{Act: gate.Act{Op: a.Op, Gate: a.Report.Green.Hotfixes[0].Gate, Env: "prod", By: "github:carol"}})
			e.check(err)
			e.ends(3, "11111")
		},
	})
}

func TestARevocationOutweighsEarlierApprovals(t *testing.T) {
	t.Parallel()
	runByRoot(t, "", map[string]func(*estate){
		"of a later pull request": func(e *estate) {
			e.approved(1, "x = 1", "x = 2")
			e.merge(1)
			e.approved(2, "y = 1", "y = 2")
			e.merge(2)
			e.revoke("pr-1")
			e.approveProd(e.ends(3, "11111"), "which github:alice has revoked")
			e.ends(0, "22111")
		},
		"in a promote, until the plan is approved again": func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			e.revoke("pr-1")
			a := e.ends(3, "11111")
			promote := func() error {
				_, err := applying.Promote(e.t.Context(), e.Stage, applying.PromoteInput{ApplyInput: applying.ApplyInput{Client: e.client(), Branch: "main", Env: "prod", Dir: e.t.TempDir(), Journal: noJournal{}}, Head: e.tip})
				return err
			}
			e.contains(fmt.Sprint(promote(), e.planner.state["b"]), "(--gate)1")
			e.approveProd(a, "revoked")
			e.contains(fmt.Sprint(promote(), e.planner.state["b"]), "<nil>2")
		},
	})
}
