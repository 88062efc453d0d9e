package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestAnEmptyPlanNamesTheServersRuleOnlyWithItsOptionalApproval(t *testing.T) {
	t.Parallel()
	in := estate(t)
	in.NothingDue = true
	in.Ask.Central = []project.CentralRule{{Name: "floor", Contact: "the platform team", MinApprovals: 2}}
	above, folded, _ := strings.Cut(Render(in, 65_536), "Optional: approve the code")
	if said := "The server's rule `floor` requires 2 approvals"; strings.Contains(above, said) || !strings.Contains(folded, said) {
		t.Errorf("above the fold:\n%s\nin it:\n%s", above, folded)
	}
}
