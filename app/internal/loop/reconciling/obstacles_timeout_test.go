package reconciling

import (
	"strings"
	"testing"
)

func TestATimedOutWorkflowCheckDoesNotAdviseWaitingForACommit(t *testing.T) {
	t.Parallel()
	var r rejection
	r.Ref, r.Reason = "refs/tags/ci/green/1", "Unable to determine if workflow can be created or updated due to timeout; `workflows` scope may be required."
	got := blockedByPush(&r).Details
	if !strings.Contains(got, "grant chant write permission for workflows") || strings.Contains(got, "newer green commit") {
		t.Error(got)
	}
}
