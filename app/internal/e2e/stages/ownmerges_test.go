//go:build e2e || soak

package stages_test

import (
	"context"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
)

// addRules merges fields of x-bot, and files that they need.
func (e *estate) addRules(fields string, namesAndTexts ...string) {
	e.write(60, namesAndTexts...)
	e.edit(60, workspaceFile, `"tick": false`, `"tick": false, `+fields)
	e.merge(60)
	e.ends(0, "11111")
}

func addCodeOwners(e *estate, text string) {
	e.addRules(`"owners": [{"name": "teams", "codeowners": "CODEOWNERS"}]`, "CODEOWNERS", text)
}

// opensWith approves the waiting roots as each person in turn. Only the last one opens the gate.
func (e *estate) opensWith(values string, logins ...string) {
	e.t.Helper()
	for _, login := range logins {
		e.check(e.approveRoot(login, "", e.ends(3, "11111")))
	}
	e.ends(0, values)
	if gaps := e.audit().Gaps; len(gaps) > 0 {
		e.t.Errorf("gaps: %+v", gaps)
	}
}

// sensitivePlanner adds a sensitive value to every change.
type sensitivePlanner struct{ queuedPlanner }

func (p sensitivePlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p sensitivePlanner) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	planned, err := p.valuePlanner.Plan(ctx, t, sink)
	for i := range planned.Part.Entries {
		e := &planned.Part.Entries[i]
		e.Attributes = append(e.Attributes, changeset.Attribute{Path: "password", Sensitive: true})
	}
	return planned, err
}

// ownSensitiveUpdate has carol, who owns updates, approve one of b in #1.
func ownSensitiveUpdate(e *estate) {
	e.addRules(`"owners": [{"name": "updates", "actions": ["update"], "approvers": ["github:carol"]}]`)
	e.Drivers = sensitivePlanner{queuedPlanner{e.planner, func() {}}}
	e.edit(1, rootB, "1", "2")
	e.check(e.approvePull("carol", 1))
}

func TestSettingsBelongToTheOwnersOfTheirFile(t *testing.T) {
	t.Parallel()
	e := newEstateByRoot(t, "", "b", "c")
	addCodeOwners(e, "/chant.config.json @carol\n")
	e.edit(1, configFile, `"dir":"roots/b"`, `"dir":"roots/b","watch":["scripts/*"]`)
	e.mergeForBoth(1, "1", "2")
	e.check(e.approveRoot("carol", "", e.ends(3, "11112")))
	e.ends(0, "11122")
}

// waiveApp waives the denials of app in a pull request.
func waiveApp(e *estate, number int) { e.waive(number, "app") }

func (e *estate) waive(number int, root string) {
	p := e.plan(number)
	act := gate.Approval{Waives: p.Set.Side().Objections(root)[0].ID(root)}
	_, err := e.tryApprove(p.Report.Op, p.Report.Digest, approving.HandApproval{Document: p.Set.Document, Shown: p.Set.Shown(), Approval: act})
	e.check(err)
}

func TestOnlyTheFreshPlansDenialsCount(t *testing.T) {
	t.Parallel()
	denied := func(e *estate) {
		e.addRules(`"policies": [{"name": "radius", "command": "true"}]`)
		e.planner.denied = "app"
		e.approved(1, "x = 1", "x = 2")
	}
	runByRoot(t, "", map[string]func(*estate){
		"an approval is no waiver": func(e *estate) {
			denied(e)
			e.merge(1)
			e.waits("111", cover.CodeNoOwner)
		},
		"waivers do not add up": inSoak(func(e *estate) {
			denied(e)
			e.approved(2, "y = 1", "y = 2")
			waiveApp(e, 1)
			waiveApp(e, 2)
			e.merge(1)
			e.merge(2)
			e.waits("111", cover.CodeDenied)
		}),
		"an inherited denial ends with its merge": inSoak(func(e *estate) {
			denied(e)
			waiveApp(e, 1)
			first := e.merge(1).Commit
			e.mergeApproved(2, estateTF, "y = 1", "y = 2")
			e.applyAt(first)
			e.planner.denied = ""
			e.opensWith("22111")
		}),
	})
}
