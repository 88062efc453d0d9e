//go:build soak

package stages_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestACheckIsRenamedWithItsComponent(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b")
	const file, check = "b.component.json", `"verify":[{"phase":"Check","steps":[{"kind":"command","run":"true"}]}],`
	e.push(file, `"name"`, check+`"name"`)
	e.edit(1, file, `"name":"b"`, `"name":"bb"`)
	if got := e.merge(1).Renamed; len(got) != 1 || got["b-verify"] != "bb-verify" {
		e.t.Errorf("the record has %v", got)
	}
}

func TestProdWaitsForARenamedCheck(t *testing.T) {
	t.Parallel()
	const file, check = "b.component.json", `"verify":[{"phase":"Check","steps":[{"kind":"command","run":"true"}]}],`
	rename := func(e *estate) {
		e.push(file, `"name"`, check+`"name"`)
		e.mergeForBoth(1, "1", "2")
		e.mergeUnapproved(2, file, `"name":"b"`, `"name":"bb"`)
	}
	runInOrder(t, []string{"root"}, map[string]func(*estate){
		"and needs no new approval": func(e *estate) {
			allowCommands(e)
			rename(e)
			e.contains(e.ends(3, "11111").Report.Message, "c waits for dev")
			e.shipToDev()
			e.anHourLater()
			e.ends(0, "11122")
		},
		"that fails after its root has applied": func(e *estate) {
			allowCommands(e)
			e.push(file, `"name"`, strings.Replace(check, "true", "false", 1)+`"name"`)
			e.mergeForBoth(1, "1", "2")
			e.check(e.approveAs("alice", e.applyIn("dev", report.Refused)))
			e.applyIn("dev", report.Failed)
			e.mergeUnapproved(2, file, `"name":"b"`, `"name":"bb"`)
			e.contains(e.ends(3, "11121").Report.Message, "c waits for dev")
			e.check(e.approveAs("alice", e.applyIn("dev", report.Refused)))
			e.applyIn("dev", report.Failed)
			e.anHourLater()
			e.contains(e.ends(3, "11121").Report.Message, "c waits for dev")
		},
		"unless it is then removed": func(e *estate) {
			rename(e)
			e.mergeUnapproved(3, file, check, "")
			e.contains(e.ends(3, "11111").Report.Message, "#3 removed b-verify in dev")
		},
	})
}
