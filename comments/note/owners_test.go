package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
)

func TestEveryMissingOwnerIsCalled(t *testing.T) {
	t.Parallel()
	in := estate(t)
	in.Report.Approval.Code = gate.CodeNoOwner
	in.Report.Approval.Missing = []gate.Need{
		{Member: "net", Rule: "leads", Owners: []string{"github:lead"}, Count: 1},
		{Member: "net", Rule: "CODEOWNERS", Owners: []string{"@acme/network", "@lead"}, Count: 1},
	}
	if call := CallOwners(in); !strings.HasPrefix(call, "@acme/network @lead: ") {
		t.Errorf("got %q", call)
	}
}
