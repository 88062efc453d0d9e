//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/report"
)

// renameB opens a pull request that gives the root b a new name.
func renameB(e *estate, number int) {
	e.edit(number, configFile, `"b":`, `"bb":`)
	e.edit(number, "b.component.json", `"root":"b"`, `"root":"bb"`)
}

func mergeByAlice(e *estate, number int) {
	e.edit(number, rootB, "1", "2")
	e.forge.pulls[number].Author.Login = "alice"
	e.merge(number)
}

func TestARenamedRootCarriesItsMerges(t *testing.T) {
	t.Parallel()
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"an author cannot approve theirs with the rename": func(e *estate) {
			mergeByAlice(e, 1)
			renameB(e, 2)
			if e.approvePull("alice", 2) == nil {
				e.t.Error("the author approved")
			}
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.ends(0, "11121")
		},
		"nor with a later pull request": inSoak(func(e *estate) {
			mergeByAlice(e, 1)
			renameB(e, 2)
			e.merge(2)
			e.mergeApproved(3, rootB, "2", "3")
			why := e.ends(3, "11111").Report.Message
			e.contains(why, "#2 renamed it from b")
			if strings.Contains(why, "the name that it showed") {
				e.t.Errorf("the approval of #3 showed the new name: %s", why)
			}
		}),
		"an approval under the old name is named as the cause": inSoak(func(e *estate) {
			renameB(e, 2)
			e.check(e.approvePull("carol", 2))
			e.mergeApproved(1, rootB, "1", "2")
			e.merge(2)
			e.contains(e.ends(3, "11111").Report.Message, "an approval counts only for the name that it showed")
		}),
		"the audit finds an author's approval": inSoak(func(e *estate) {
			mergeByAlice(e, 1)
			renameB(e, 2)
			e.merge(2)
			a := e.ends(3, "11111")
			e.check(e.approveRoot("carol", "", a))
			e.ends(0, "11121")
			e.changeApprover(a.Op, "carol", "alice")
			e.contains(fmt.Sprint(e.audit().Gaps), "did not write #1")
		}),
		"a revocation outweighs an earlier approval of the rename": inSoak(func(e *estate) {
			e.mergeApproved(1, rootB, "1", "2")
			renameB(e, 2)
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.revoke("pr-1")
			e.check(e.approveRoot("dave", "", e.ends(3, "11111")))
			e.ends(0, "11121")
		}),
		"an approved merge needs no other approver": func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.forge.pulls[1].Author.Login = "alice"
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			renameB(e, 2)
			e.check(e.approvePull("alice", 2))
			e.merge(2)
			if e.ends(0, "11121"); len(e.audit().Gaps) > 0 {
				e.t.Errorf("gaps: %+v", e.audit().Gaps)
			}
		},
	})
}

func TestARenameDoesNotFinishAMergeInDev(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["c"], "after": "dev"}`,
		`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b", "app"], "applyBy": "root"}`)
	e.mergeForBoth(1, "1", "2")
	e.applyIn("dev", report.Waiting)
	renameB(e, 2)
	e.merge(2)
	e.applyIn("dev", report.Waiting)
	e.contains(e.ends(3, "11111").Report.Message, "c waits for dev")
}

// withCommands lets an estate run command steps.
type withCommands struct {
	stage.Drivers
	sandbox exec.Wall
}

func (d withCommands) Runtime(stage.CredentialKind) kinds.Runtime {
	return kinds.Runtime{Sandbox: d.sandbox}
}

func allowCommands(e *estate) {
	sandbox, err := exec.DetectWall(e.t.Context(), "none")
	e.check(err)
	e.Drivers = withCommands{e.Drivers, sandbox}
}
