//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"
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
func editScript(e *estate) {
	e.write(50, "roots/b/script.tf", readsScript, rootB, "# b = 2\n")
	e.approveAndMerge(50)
	e.ends(0, "11121")
	e.by("alice", 1, sharedScript, "reviewed", "edited")
}

// useScript opens #2, in which c begins to use that script, and checks whether its plan names #1.
func useScript(e *estate, named bool) {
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
			editScript(e)
			e.merge(1)
			e.ends(0, "11121")
			useScript(e, true)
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
		"a merge that is revoked later": inSoak(func(e *estate) {
			editScript(e)
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			useScript(e, false)
			e.check(e.approvePull("carol", 2))
			e.merge(2)
			e.revoke("pr-1")
			e.check(e.approveRoot("carol", "", e.ends(3, "11121")))
			e.ends(0, "11122")
		}),
		"nothing that is approved": inSoak(func(e *estate) {
			editScript(e)
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			useScript(e, false)
			e.approveAndMerge(2)
			e.ends(0, "11122")
		}),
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
