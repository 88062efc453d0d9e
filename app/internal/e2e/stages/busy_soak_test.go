//go:build soak

package stages_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// busyNames are those of resources besides the estate's own.
var busyNames = strings.Split("bcdefghijklmnopqrstuvwABCDEFGHIJKLMNOPQR", "")

func TestThirtyRootsPassOneThatIsStuck(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]int{"unapproved": 3, "broken": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			roots := strings.Split("bcdefghijklmnopqrstuvw1234567", "") // and app
			e := newEstateByRoot(t, "", roots...)
			if code == 3 {
				e.mergeUnapproved(1, rootB, "1", "2")
			} else {
				e.mergeApproved(1, rootB, "1", "2")
				e.failRoot("b")
			}
			for i, root := range roots[1:] {
				e.mergeApproved(i+2, "roots/"+root+"/main.tf", "= 1", "= 2")
				a := e.apply("111")
				if state := e.planner.state; state[root] != "2" || state["b"] != "1" || a.Report.ExitCode() != code || len(a.Merges) != 2 || len(a.Set.Members) != 2 {
					t.Fatalf("%s: exit %d after %d merges and %d plans: %v", root, a.Report.ExitCode(), len(a.Merges), len(a.Set.Members), state)
				}
			}
		})
	}
}

func TestFortyPullRequestsNeedNoFurtherApproval(t *testing.T) {
	t.Parallel()
	e := newEstateByRoot(t, "")
	for _, name := range busyNames {
		e.planner.state[name] = "1"
	}
	e.mergeUnapproved(98, estateTF, "# runs", "# "+strings.Join(busyNames, " = 1\n#\n#\n# ")+" = 1\n#\n#\n# runs")
	e.apply("111")
	for i, name := range busyNames {
		e.approved(i+1, "# "+name+" = 1", "# "+name+" = 2")
	}
	random := rand.New(rand.NewPCG(1, 1))
	for n, i := range random.Perm(len(busyNames)) {
		if e.merge(i + 1); random.IntN(4) == 0 || n == len(busyNames)-1 {
			if a := e.apply("111"); a.Report.ExitCode() != 0 || strings.Count(fmt.Sprint(e.planner.state), ":2") != n+1 {
				t.Fatalf("after %d merges: %v: %s", n+1, e.planner.state, a.Report.Message)
			}
		}
	}
}
