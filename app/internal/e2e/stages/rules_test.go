//go:build e2e || soak

package stages_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

const onlyAlice = `, "approvers": ["github:alice"]`

func mayApprove(e *estate, login string, want bool) {
	e.t.Helper()
	number := 50 + len(e.forge.pulls)
	e.edit(number, rootB, "# b", "# b\n# b")
	if err := e.approvePull(login, number); (err == nil) != want {
		e.t.Errorf("%s may approve: %v, want %v", login, err, want)
	}
}

func waiveRules(e *estate, login string, number int) (err error) {
	p := e.plan(number)
	for _, o := range p.Set.Side().Objections(project.RulesMember) {
		in := approving.HandApproval{Document: p.Set.Document, Shown: p.Set.Shown(), Approval: gate.Approval{Act: gate.Act{By: "github:" + login}, Waives: o.ID(project.RulesMember)}}
		_, err = e.tryApprove(p.Report.Op, p.Report.Digest, in)
	}
	return err
}

func TestChangingWhoApproves(t *testing.T) {
	t.Parallel()
	runByRoot(t, onlyAlice+`, "requireReview": true`, map[string]func(*estate){
		"a mistyped signed gate stops plans and applies until it is corrected": inSoak(func(e *estate) {
			e.edit(3, workspaceFile, `"x-bot"`, `"identity": {"gates": {"release": {}}}, "x-bot"`)
			e.refused(3, `set "commandLine": true`)
			const identity = `"identity": {"gates": {"pr-aply": {}}}, `
			e.edit(1, workspaceFile, `"x-bot"`, identity+`"x-bot"`)
			e.refused(1, `identity.gates.pr-aply: no environment, component or valid Op declares this gate`)
			e.mergeUnapproved(1, rootB, "1", "2")
			e.contains(e.ends(1, "11111").Report.Message, `such as "pr-apply"`)
			e.mergeApproved(2, workspaceFile, identity, "")
			e.opensWith("11121", "alice")
		}),
		"a freeze holds for a workspace member that is added later": inSoak(func(e *estate) {
			act := func(ends bool) {
				env, err := repairing.Find(e.t.Context(), e.Stage, e.client(), "main", "prod")
				e.check(err)
				_, err = env.Freeze(e.t.Context(), record.FreezeAct{Ends: ends, By: "github:alice", Reason: "sale", At: e.Now()}, strconv.Quote)
				e.check(err)
			}
			frozen := func(projectName string) bool {
				env, err := repository.EnvOf(e.t.Context(), e.client(), projectName, "prod")
				e.check(err)
				return env.Root("db").Freeze != nil
			}
			act(false)
			e.write(1, "later/chant.config.json", "{}")
			e.edit(1, workspaceFile, `"x-bot"`, `"members": [{"name": "top", "dir": ".", "kind": "chant"}, {"name": "later", "dir": "later", "kind": "chant"}], "x-bot"`)
			e.merge(1)
			during := frozen("later")
			act(true)
			if !during || frozen("later") || frozen("latest") {
				e.t.Errorf("frozen before the unfreeze: %t; after it: %t and %t", during, frozen("later"), frozen("latest"))
			}
		}),
		"without an approval, both lists hold until a revert": func(e *estate) {
			e.mergeUnapproved(1, workspaceFile, "github:alice", "github:carol")
			e.ends(0, "11111")
			e.mergeDocs(2)
			e.ends(0, "11111")
			mayApprove(e, "alice", false)
			mayApprove(e, "carol", false)
			e.edit(4, rootB, "1", "2")
			e.contains(strings.Join(e.plan(4).Report.Warnings, "\n"), "no one can approve in env prod")
			e.mergeUnapproved(3, workspaceFile, "github:carol", "github:alice")
			mayApprove(e, "alice", true)
		},
		"the review rule holds too": inSoak(func(e *estate) {
			e.mergeUnapproved(1, workspaceFile, `"requireReview": true`, `"requireReview": false`)
			e.ends(0, "11111")
			e.edit(2, rootB, "1", "2")
			e.forge.pulls[2].Author.Login = "alice"
			if e.approvePull("alice", 2) == nil {
				e.t.Error("the author approved")
			}
		}),
		"the present approver hands over, while a root is frozen": func(e *estate) {
			e.freeze("c")
			e.mergeApproved(1, rootC, "1", "2")
			e.mergeApproved(2, workspaceFile, "github:alice", "github:carol")
			mayApprove(e, "alice", false)
			e.edit(3, rootB, "1", "2")
			e.check(e.approvePull("carol", 3))
			e.merge(3)
			if e.ends(3, "11121"); len(e.audit().Gaps) > 0 {
				e.t.Errorf("gaps: %+v", e.audit().Gaps)
			}
		},
		"an administrator waives their own change": func(e *estate) {
			e.edit(1, workspaceFile, "github:alice", "github:carol")
			e.forge.pulls[1].Author.Login = "root"
			if waiveRules(e, "carol", 1) == nil {
				e.t.Error("a writer waived it")
			}
			e.check(waiveRules(e, "root", 1))
			e.merge(1)
			mayApprove(e, "carol", true)
			e.ends(0, "11111")
			if applies := e.audit().Applies; len(applies[len(applies)-1].Waivers) != 1 {
				e.t.Errorf("the audit has %+v", applies)
			}
		},
	})
}

func TestRemovingAfterWithoutAnApproval(t *testing.T) {
	t.Parallel()
	runInOrder(t, bothModes[1:], map[string]func(*estate){
		"from a link of the chain": func(e *estate) {
			e.mergeUnapproved(1, workspaceFile, `, "after": "dev"`, "")
			e.ends(0, "11111")
			e.mergeForBoth(2, "1", "2")
			e.contains(e.ends(3, "11111").Report.Message, "c waits for dev")
		},
	})
}
