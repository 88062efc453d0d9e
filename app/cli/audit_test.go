//go:build e2e || soak

package cli

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/project"
)

func TestTheAuditPrintsTheServersRules(t *testing.T) {
	t.Parallel()
	h, out, _ := host()
	rule := project.CentralRule{Name: "two-people", MinApprovals: 2, ApprovalFrom: []string{"github:@acme/ops"}}
	h.out().printAudit(auditing.Report{Applies: []auditing.Apply{{Env: "dev"}, {Env: "prod", Central: []project.CentralRule{rule}}, {Env: "prod"}}}, false)
	dev, prod, _ := strings.Cut(out.String(), "prod: ")
	if strings.Contains(dev, "rule") || !strings.Contains(prod, "\n  under the server's rule two-people, which required 2 approvals and an approval from github:@acme/ops\n") {
		t.Error(out)
	}
	if _, last, _ := strings.Cut(prod, "prod: "); !strings.Contains(last, "NOT under the server's rule two-people") {
		t.Error(out)
	}
}
