//go:build soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
)

func TestPeopleAreCountedMergeByMerge(t *testing.T) {
	t.Parallel()
	const owned = `"owners": [{"name": "app", "roots": ["app"], "approvers": ["github:carol", "github:alice"]}]`
	twoMerges := func(e *estate) {
		e.by("alice", 1, estateTF, "x = 1", "x = 2")
		e.check(e.approvePull("carol", 1))
		e.merge(1)
		e.mergeUnapproved(2, estateTF, "y = 1", "y = 2")
	}
	runByRoot(t, reviewed, map[string]func(*estate){
		"an approved merge keeps its approval and its owner": func(e *estate) {
			e.addRules(owned)
			twoMerges(e)
			e.opensWith("22111", "alice")
		},
		"a revoked one does not": func(e *estate) {
			twoMerges(e)
			e.revoke("pr-1")
			e.opensWith("22111", "alice", "bob")
		},
		"the only author of a root does not open a joint gate for it": func(e *estate) {
			e.by("alice", 1, rootB, "1", "2")
			e.check(e.approvePull("carol", 1))
			e.merge(1)
			e.mergeUnapproved(2, rootC, "1", "2")
			e.planner.state["b"] = "7"
			e.check(e.approveRoot("alice", "", e.ends(3, "11171")))
			e.ends(3, "11172")
		},
		"an owner's own merge at the green gate": func(e *estate) {
			e.addRules(owned)
			e.by("carol", 1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			e.mergeUnapproved(2, estateTF, "y = 1", "y = 2")
			e.opensWith("22111", "carol", "bob", "alice")
		},
		"an owner's own merge below a pull request": func(e *estate) {
			e.addRules(strings.Replace(owned, "alice", "dave", 1))
			e.by("carol", 1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			e.edit(2, estateTF, "y = 1", "y = 2")
			e.edit(2, rootB, "1", "2")
			e.contains(fmt.Sprint(e.plan(2).Report.Approval.Missing), "who did not write #1")
			e.check(e.approvePull("carol", 2))
			e.approveAndMerge(2)
			e.check(e.approveRoot("dave", "", e.ends(3, "11121")))
			e.ends(0, "22121")
		},
		"two owners approve each other's unreviewed code": func(e *estate) {
			e.addRules(owned)
			e.by("carol", 1, estateTF, "runs reviewed", "runs other")
			e.merge(1)
			e.ends(0, "11111")
			e.by("alice", 2, estateTF, "x = 1", "x = 2")
			e.merge(2)
			e.opensWith("21111", "carol", "bob", "alice")
		},
		"a later pull request does not stand in for the owner of a dropped var file": func(e *estate) {
			e.write(50, "roots/b/prod.tfvars", "v = 1")
			e.edit(50, configFile, `"dir":"roots/b"`, `"dir":"roots/b","varFiles":["prod.tfvars"]`)
			e.merge(50)
			addCodeOwners(e, "prod.tfvars @carol\n")
			e.edit(1, configFile, `,"varFiles":["prod.tfvars"]`, "")
			e.mergeApproved(1, rootB, "1", "2")
			e.ends(3, "11111")
			e.mergeApproved(2, rootB, "2", "3")
			e.check(e.approveRoot("alice", "", e.ends(3, "11111")))
			e.check(e.approveRoot("carol", "", e.ends(3, "11111")))
			e.ends(0, "11131")
		},
		"other code lapses an owner's approval of a sensitive value": func(e *estate) {
			ownSensitiveUpdate(e)
			e.mergeApproved(2, "roots/b/text.tf", "text =", "other =")
			e.merge(1)
			e.opensWith("11121", "carol")
		},
		"so does code that is merged after it": func(e *estate) {
			ownSensitiveUpdate(e)
			e.edit(2, "roots/b/text.tf", "text =", "other =")
			e.check(e.approvePull("alice", 2))
			e.merge(1)
			e.merge(2)
			e.opensWith("11121", "carol")
		},
		"a change to another root does not": func(e *estate) {
			ownSensitiveUpdate(e)
			e.mergeApproved(2, "roots/c/text.tf", "text =", "other =")
			e.merge(1)
			e.ends(0, "11121")
		},
		"a code owner is not asked about a merge of other files": func(e *estate) {
			addCodeOwners(e, "/roots/app/text.tf @carol\n")
			e.by("carol", 1, estateTF, "x = 1", "x = 2")
			e.merge(1)
			e.mergeUnapproved(2, "roots/app/text.tf", "text =", "other =")
			e.opensWith("21111", "bob", "carol")
		},
	})
}

func TestAPullRequestNamesTheOwnersThatAnEarlierMergeLacks(t *testing.T) {
	t.Parallel()
	e := newEstateByRoot(t, "", "b", "c")
	addCodeOwners(e, "/roots/app/text.tf @carol\n")
	e.edit(1, "roots/app/text.tf", "text =", "other =")
	e.edit(1, rootB, "1", "2")
	e.mergeUnapproved(1, estateTF, "x = 1", "x = 2")
	missing := func(number int) []gate.Need { return e.plan(number).Report.Approval.Includes[0].Missing }

	e.edit(2, estateTF, "y = 1", "y = 2")
	e.contains(fmt.Sprint(missing(2)), "app needs the approval of 1 of @carol")
	e.edit(3, rootB, "2", "3")
	e.edit(4, "roots/app/text.tf", "other =", "third =")
	if otherRoot, sameOwner := missing(3), missing(4); len(otherRoot)+len(sameOwner) > 0 {
		t.Errorf("for another root: %v; with the same owner: %v", otherRoot, sameOwner)
	}

	e.check(e.approvePull("carol", 2))
	e.approveAndMerge(2)
	e.opensWith("22121", "carol")
}
