//go:build soak

package stages_test

import "testing"

func TestAFollowUpNeedsNoSecondApproval(t *testing.T) {
	t.Parallel()
	for deployed, code := range map[string]int{"2": 0, "7": 3} {
		e := newEstate(t, "b", "c")
		e.mergeApproved(1, rootB, "1", "2")
		e.edit(2, rootB, "2", "3")
		e.check(e.approvePull("alice", 2))
		e.ends(0, "11121")
		e.planner.state["b"] = deployed
		e.merge(2)
		if e.ends(code, "111"+map[int]string{0: "3", 3: deployed}[code]+"1"); len(e.audit().Gaps) > 0 {
			t.Errorf("gaps: %+v", e.audit().Gaps)
		}
	}
}
