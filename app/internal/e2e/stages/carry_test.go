package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

const (
	sharedScript = "scripts/run.sh"
	readsScript  = `locals { script = file("../../scripts/run.sh") }` + "\n"
	reviewed     = `, "requireReview": true`
)

// by opens a pull request with an author.
func (e *estate) by(login string, number int, file, from, to string) {
	e.edit(number, file, from, to)
	e.forge.pulls[number].Author.Login = login
}

// editScript opens #1, in which alice edits a script that only b uses.
func (e *estate) editScript() {
	e.write(50, "roots/b/script.tf", readsScript, rootB, "# b = 2\n")
	e.approveAndMerge(50)
	e.ends(0, "11121")
	e.by("alice", 1, sharedScript, "reviewed", "edited")
}

// useScript opens #2, in which c begins to use that script, and checks whether its plan names #1.
func (e *estate) useScript(named bool) {
	e.t.Helper()
	e.write(2, "roots/c/script.tf", readsScript, rootC, "# c = 2\n")
	if warnings := strings.Join(e.plan(2).Report.Warnings, "\n"); strings.Contains(warnings, "#1 changed code that is new to c") != named {
		e.t.Errorf("the warnings are %q", warnings)
	}
}

func TestARootCarriesWhatItBeginsToUse(t *testing.T) {
	t.Parallel()
	runByRoot(t, reviewed, map[string]func(*estate){
		"unreviewed code, once": func(e *estate) {
			e.editScript()
			e.merge(1)
			e.ends(0, "11121")
			e.useScript(true)
			e.approveAndMerge(2)
			a := e.ends(3, "11121")
			e.check(e.approveRoot("alice", "", a))
			e.ends(3, "11121")
			e.check(e.approveRoot("bob", "", a))
			e.ends(0, "11122")
			e.contains(fmt.Sprintf("%+v", e.audit().Applies), "Approver:github:bob")
			e.mergeApproved(3, rootC, "2", "3")
			e.ends(0, "11123")
		},
		"a merge that is revoked later": func(e *estate) {
			e.editScript()
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			e.useScript(false)
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.revoke("pr-1")
			e.check(e.approveRoot("carol", "", e.ends(3, "11121")))
			e.ends(0, "11122")
		},
		"nothing that is approved": func(e *estate) {
			e.editScript()
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			e.useScript(false)
			e.approveAndMerge(2)
			e.ends(0, "11122")
		},
	})
}

func TestANewRootCarriesTheSettingsOfItsRule(t *testing.T) {
	t.Parallel()
	e := newRuledEstate(t)
	e.mergeApproved(1, configFile, `"match"`, `"vars": {"image": "2"}, "match"`)
	e.has(0, "1,1,")
	e.write(2, "roots/n/main.tf", rootWith("n", 1))
	e.approveAndMerge(2)
	e.revoke("pr-1")
	e.open(e.has(3, "1,1,"))
	e.has(0, "1,1,1")
}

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

// #1 edits two files that dev shares with prod, and #2 edits the second one before dev has applied. Only app reads that one in prod.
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

func TestACancelledMergeEndsNoApproval(t *testing.T) {
	t.Parallel()
	for back, want := range map[string]string{"reviewed": "221", "almost": "121"} {
		e := newEstate(t)
		e.approved(1, "x = 1", "x = 2")
		e.mergeApproved(2, estateTF, "y = 1", "y = 2")
		e.apply("121")
		e.mergeUnapproved(3, estateTF, "runs reviewed", "runs other")
		e.mergeUnapproved(4, estateTF, "runs other", "runs "+back)
		e.merge(1)
		e.apply(want)
	}
}
