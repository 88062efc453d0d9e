//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestSettingsThatAnEarlierEnvironmentDrops(t *testing.T) {
	t.Parallel()
	const component, none, raised = "b.component.json", `"vars":{}`, `"vars":{"image":"2"}`
	raise := func(e *estate) {
		e.edit(1, component, none, raised)
		e.mergeForBoth(1, "1", "2")
		e.shipToDev()
		e.anHourLater()
	}
	runInOrder(t, bothModes[1:], map[string]func(*estate){
		"rolled back": func(e *estate) {
			raise(e)
			e.mergeUnapproved(2, component, raised, none)
			e.approveProd(e.ends(3, "11121"), "#2 reverted them in dev")
			e.ends(0, "11122")
		},
		"raised again after the trial": func(e *estate) {
			raise(e)
			e.mergeUnapproved(2, component, `"2"`, `"3"`)
			e.ends(0, "11122")
		},
	})
}

// #1 edits two files that dev shares with prod, and #2 edits the second one before dev has applied. In prod, only app
// reads the second file.
func TestDevDropsASharedFileOnlyForTheRootsThatItTries(t *testing.T) {
	t.Parallel()
	const first, second = "README.md", sharedScript
	history := func(readers map[string][]string) *estate {
		e := newEstate(t, "b", "c")
		e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["app", "c"], "after": "dev", "requireReview": true, "applyBy": "root"}`,
			`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["b"]}`)
		for root, files := range readers {
			for i, file := range files {
				e.edit(98, "roots/"+root+"/text.tf", "locals {", fmt.Sprintf("locals { shared%d = file(\"../../%s\") }\nlocals {", i, file))
			}
		}
		e.approveAndMerge(98)
		e.applyIn("dev", report.Nothing)
		e.ends(0, "11111")
		e.edit(1, first, "text", "other text")
		e.edit(1, second, "reviewed", "edited")
		e.mergeForBoth(1, "1", "2")
		e.mergeUnapproved(2, second, "edited", "edited again")
		e.shipToDev()
		return e
	}
	history(map[string][]string{"b": {first, second}, "c": {first}, "app": {second}}).ends(0, "11122")

	e := history(map[string][]string{"b": {first, second}, "app": {second}})
	e.contains(e.ends(3, "11121").Report.Message, "#2 changed them in dev")
}
