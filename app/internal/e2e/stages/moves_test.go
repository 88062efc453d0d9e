//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/report"
)

// ownedByProd applies a commit in which only boss approves for the root.
func ownedByProd(e *estate) {
	e.declare(envWith("dev", "none", "alice"), envWith("prod", "app", "boss"))
	e.push("README.md", "text", "words")
	e.applyIn("dev", report.Nothing)
	e.applyIn("prod", report.Nothing)
}

// moveByBoss checks that boss, and not alice, can approve the move in an environment.
func moveByBoss(e *estate, env string) {
	e.t.Helper()
	a := e.applyIn(env, report.Refused)
	e.contains(strings.Join(runview.AllWarnings(a), "\n"), "approving this plan approves the move")
	e.contains(fmt.Sprint(e.approveAs("alice", a)), "would not count")
	e.check(e.approveAs("boss", a))
	e.applyIn(env, report.Applied)
}

// changeByAlice checks that the state has the rules of its new environment.
func changeByAlice(e *estate, env string) {
	e.t.Helper()
	e.push(estateTF, "y = 1", "y = 2")
	e.check(e.approveAs("alice", e.applyIn(env, report.Refused)))
	e.applyIn(env, report.Applied)
}

func TestAStateKeepsItsRules(t *testing.T) {
	t.Parallel()
	dev := envWith("dev", "app", "alice")
	runEstates(t, map[string]func(*estate){
		"deleted, then declared again as the message says": inSoak(func(e *estate) {
			ownedByProd(e)
			e.declare(dev)
			e.contains(e.applyIn("dev", report.PlanFailed).Report.Message, "approvers github:boss")
			e.declare(dev, envWith("prod", "none", "alice"))
			e.applyIn("dev", report.Nothing)
			e.declare(dev)
			e.contains(e.applyIn("dev", report.PlanFailed).Report.Message, "Declare prod again")
			e.declare(dev, envWith("prod", "none", "boss"))
			moveByBoss(e, "prod")
			e.declare(dev)
			changeByAlice(e, "dev")
		}),
		"deleted first, and given away later": func(e *estate) {
			ownedByProd(e)
			e.declare(envWith("dev", "none", "alice"))
			e.applyIn("dev", report.Nothing)
			e.declare(dev)
			e.applyIn("dev", report.PlanFailed)
		},
		"put on another branch": inSoak(func(e *estate) {
			ownedByProd(e)
			e.declare(dev, `{"name": "prod", "branch": "gone", "components": ["none"]}`)
			e.applyIn("dev", report.PlanFailed)
		}),
		"renamed": func(e *estate) {
			ownedByProd(e)
			e.declare(envWith("live", "app", "boss"))
			e.contains(e.applyIn("live", report.Refused).Report.Message, "its state moves here from another environment")
			moveByBoss(e, "live")
			e.declare(strings.Replace(envWith("live", "app", "boss"), `"github:boss"`, `"github:boss", "github:alice"`, 1))
			e.applyIn("live", report.Nothing)
			changeByAlice(e, "live")
		},
		"renamed with other rules, then corrected as the message says": inSoak(func(e *estate) {
			ownedByProd(e)
			e.declare(envWith("live", "app", "alice"))
			e.contains(e.applyIn("live", report.PlanFailed).Report.Message, "give it those rules")
			e.declare(envWith("live", "app", "boss"))
			moveByBoss(e, "live")
		}),
		"split off to a new environment": func(e *estate) {
			e.declare(`{"name": "prod", "applyOnMerge": true, "approvers": ["github:boss"]}`)
			e.applyIn("prod", report.Nothing)
			e.declare(dev, envWith("prod", "none", "boss"))
			e.push(estateTF, "x = 1", "x = 2")
			e.applyIn("dev", report.Nothing)
			moveByBoss(e, "prod")
		},
		"moved while disabled": inSoak(func(e *estate) {
			ownedByProd(e)
			e.push("app.component.json", "{", `{"enabled": false,`)
			e.declare(dev, envWith("prod", "none", "boss"))
			e.contains(e.applyIn("prod", report.PlanFailed).Report.Message, "enable it")
			e.push("app.component.json", `"enabled": false,`, "")
			moveByBoss(e, "prod")
		}),
		"every environment deleted": inSoak(func(e *estate) {
			ownedByProd(e)
			e.DefaultEnv = "prod"
			e.declare()
			e.push(estateTF, "x = 1", "x = 2")
			waiting := e.applyIn("prod", report.Refused)
			e.contains(fmt.Sprint(e.approveAs("alice", waiting)), "not among the approvers")
			e.check(e.approveAs("boss", waiting))
			e.changeApprover(waiting.Op, "boss", "alice") // the gate must refuse her too
			e.check(e.approveAs("boss", e.applyIn("prod", report.Refused)))
			e.applyIn("prod", report.Applied)
		}),
		"the pull request that deletes it warns": func(e *estate) {
			e.edit(1, workspaceFile, `"prod"`, `"live"`)
			e.contains(strings.Join(e.plan(1).Report.Warnings, "\n"), "no longer has environment prod")
		},
		"shared before": inSoak(func(e *estate) {
			e.declare(dev, envWith("prod", "app", "boss"))
			e.push("README.md", "text", "words")
			e.applyIn("prod", report.Nothing)
			e.declare(dev)
			changeByAlice(e, "dev")
		}),
	})
}
