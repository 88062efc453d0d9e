//go:build e2e || soak

package stages_test

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// runInOrder plays histories in which dev has b, staging has app, and prod has c and waits an hour.
func runInOrder(t *testing.T, modes []string, cases map[string]func(e *estate)) {
	t.Helper()
	for name, play := range ofLevel(cases) {
		for _, mode := range modes {
			t.Run(name+" by "+mode, func(t *testing.T) {
				t.Parallel()
				e := newEstate(t, "b", "c")
				e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["c"], "after": "staging", "wait": "1h", "requireReview": true, "applyBy": "`+mode+`"}`,
					`{"name": "staging", "gate": "staging", "applyOnMerge": true, "components": ["app"], "after": "dev"}`,
					`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b*"]}`)
				play(e)
			})
		}
	}
}

// mergeForBoth merges a change of b in dev and c in prod, approved for prod.
func (e *estate) mergeForBoth(number int, from, to string) {
	e.edit(number, rootB, from, to)
	e.mergeApproved(number, rootC, from, to)
}

func (e *estate) shipToDev() {
	e.t.Helper()
	e.check(e.approveAs("alice", e.applyIn("dev", report.Refused)))
	e.applyIn("dev", report.Applied)
}

func (e *estate) anHourLater() { e.Now = func() time.Time { return time.Now().Add(time.Hour) } }

func (e *estate) approveHotfix(login, reason string, a *applying.Apply) (err error) {
	e.t.Helper()
	h := a.Report.Green.Hotfixes[0]
	in := approving.HandApproval{Client: e.client(), Approval: gate.Approval{Act: gate.Act{Op: h.Op, Gate: h.Gate, Env: "prod", By: "github:" + login, Note: reason}, Digest: h.Digest, Sources: h.Sources}}
	in.Declaration, err = in.Client.Declaration(e.t.Context(), e.tip)
	if err == nil {
		_, err = approving.Approve(e.t.Context(), e.Stage, in)
	}
	return err
}

// approveProd approves whatever gate prod waits at, after checking the reason.
func (e *estate) approveProd(a *applying.Apply, reason string) {
	e.t.Helper()
	e.contains(a.Report.Message, reason)
	_, waits := e.outcome(a, nil)
	e.approveAnswer(*waits)
}

var bothModes = []string{"environment", "root"}

func TestWhatEarlierEnvironmentsHoldUp(t *testing.T) {
	t.Parallel()
	runInOrder(t, bothModes, map[string]func(*estate){
		"a rollback in dev needs an approval that says so": func(e *estate) {
			e.mergeForBoth(1, "1", "2")
			e.shipToDev()
			e.mergeUnapproved(2, rootB, "2", "1")
			e.edit(3, rootC, "# c = 2", "# c = 2\n# more")
			e.approveAndMerge(3)
			e.approveProd(e.ends(3, "11121"), "#2 reverted them in dev")
			e.ends(0, "11122")
		},
	})
	runInOrder(t, bothModes[1:], map[string]func(*estate){
		"a merge and its revert, with another edit between them": inSoak(func(e *estate) {
			e.mergeApproved(1, rootC, "# c = 1", "# c = 1\n#\n#\n#\n# w = 1")
			e.ends(0, "11111")
			e.mergeForBoth(2, "= 1", "= 2")
			e.mergeApproved(3, rootC, "w = 1", "w = 5")
			e.mergeForBoth(4, "= 2", "= 1")
			if e.ends(0, "11111"); e.planner.state["w"] != "5" {
				e.t.Error("the edit between them has not applied")
			}
		}),
		"code that prod passed with an empty plan": inSoak(func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.mergeApproved(1, rootC, "# c = 1", "# c = 1\n# runs more")
			e.ends(0, "11111")
			e.mergeApproved(2, rootC, "1", "2")
			e.contains(e.ends(3, "11111").Report.Message, "c waits for dev")
			e.shipToDev()
			e.contains(e.ends(3, "11121").Report.Message, "waits until")
			e.anHourLater()
			e.ends(0, "11122")
		}),
		"a root that dev disables": func(e *estate) {
			e.mergeForBoth(1, "1", "2")
			e.mergeUnapproved(2, "b.component.json", `"name"`, `"enabled":false,"name"`)
			e.approveProd(e.ends(3, "11111"), "#2 disabled or removed b in dev")
			e.ends(0, "11112")
		},
		"a root that dev disables between the approval and the merge": inSoak(func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.edit(1, rootC, "1", "2")
			e.check(e.approvePull("alice", 1))
			e.mergeUnapproved(2, "b.component.json", `"name"`, `"enabled":false,"name"`)
			e.merge(1)
			e.approveProd(e.ends(3, "11111"), "b was disabled or removed in dev after they were planned")
			e.ends(0, "11112")
		}),
		"a root that dev had disabled before the plan": inSoak(func(e *estate) {
			e.edit(1, rootB, "1", "2")
			e.mergeUnapproved(2, "b.component.json", `"name"`, `"enabled":false,"name"`)
			e.mergeApproved(1, rootC, "1", "2")
			e.ends(0, "11112")
		}),
		"a root that dev disables and the merge does not edit": inSoak(func(e *estate) {
			e.edit(1, rootC, "1", "2")
			e.check(e.approvePull("alice", 1))
			e.mergeUnapproved(2, "b.component.json", `"name"`, `"enabled":false,"name"`)
			e.merge(1)
			e.ends(0, "11112")
		}),
		"a plan whose base a force push has removed": inSoak(func(e *estate) {
			start := e.tip
			e.edit(1, rootC, "1", "2")
			e.push("README.md", "text", "pushed by mistake")
			e.check(e.approvePull("alice", 1))
			e.tip = start
			e.git("update-ref", "refs/heads/main", start)
			e.cloneAgain()
			e.merge(1)
			e.ends(0, "11112")
		}),
		"a root that dev renames has been tried": inSoak(func(e *estate) {
			e.mergeForBoth(1, "1", "2")
			e.shipToDev()
			e.edit(2, configFile, `"b":`, `"bb":`)
			e.mergeUnapproved(2, "b.component.json", `"root":"b"`, `"root":"bb"`)
			e.anHourLater()
			e.ends(0, "11122")
		}),
	})
}
