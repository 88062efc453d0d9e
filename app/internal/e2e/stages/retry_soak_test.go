//go:build soak

package stages_test

import "testing"

// When a root stops, the approvals of its earlier commits are read again, but must not count as new ones.
func TestAUsedApprovalDoesNotTakeThePlaceOfARetry(t *testing.T) {
	t.Parallel()
	fails := func(e *estate) {
		e.mergeApproved(9, rootB, "2", "3")
		e.failRoot("b")
		e.ends(1, "11121")
		e.planner.before = nil
		e.ends(3, "11131")
	}
	runByRoot(t, "", map[string]func(*estate){
		"at a gate": func(e *estate) {
			e.mergeUnapproved(1, rootC, "1", "2")
			e.mergeUnapproved(2, rootB, "1", "2")
			e.check(e.approveRoot("alice", "b", e.ends(3, "11111")))
			e.ends(3, "11121")
			fails(e)
		},
		"of a merge that also has one at its gate": func(e *estate) {
			e.mergeUnapproved(1, rootC, "1", "2")
			e.mergeApproved(2, rootB, "1", "2")
			e.planner.state["b"] = "7"
			e.check(e.approveRoot("alice", "b", e.ends(3, "11171")))
			e.ends(3, "11121")
			fails(e)
		},
	})
}
