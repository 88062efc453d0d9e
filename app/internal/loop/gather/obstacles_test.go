package gather

import (
	"strings"
	"testing"
)

func TestATimedOutWorkflowCheckDoesNotAdviseWaitingForACommit(t *testing.T) {
	t.Parallel()
	var r Rejection
	r.Ref, r.Reason = "refs/tags/ci/green/1", "Unable to determine if workflow can be created or updated due to timeout; `workflows` scope may be required."
	got := BlockedByPush(&r).Details
	if !strings.Contains(got, "grant chant write permission for workflows") || strings.Contains(got, "newer green commit") {
		t.Error(got)
	}
}

func TestARefInTheWayOfAPushIsNamed(t *testing.T) {
	t.Parallel()
	for blocker, ref := range map[string]string{"refs/heads/chant": "refs/heads/chant/lifecycle", "refs/tags/ci": "refs/tags/ci/green/abc"} {
		r := &Rejection{Ref: ref, Reason: "[remote rejected] (failed to update ref)",
			Remote: "error: cannot lock ref '" + ref + "': '" + blocker + "' exists; cannot create '" + ref + "'"}
		if got := BlockedByPush(r).Details; !strings.Contains(got, "Rename or delete `"+blocker+"`") {
			t.Errorf("%s: %s", ref, got)
		}
	}
}
