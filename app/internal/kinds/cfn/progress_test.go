package cfn

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine/changeset"
)

func TestProgressOfAFailedChangeSet(t *testing.T) {
	t.Parallel()
	const rollback = "A=UPDATE_COMPLETE B=UPDATE_FAILED app=UPDATE_ROLLBACK_IN_PROGRESS "
	for _, tt := range []struct{ status, events, want string }{
		{"UPDATE_ROLLBACK_COMPLETE", rollback, "failed"},
		{"UPDATE_ROLLBACK_FAILED", rollback + "A=UPDATE_COMPLETE", "failed"},
		{"UPDATE_ROLLBACK_FAILED", rollback + "A=UPDATE_FAILED", "applied"},
		{"UPDATE_COMPLETE", "B=DELETE_FAILED", "applied"},
		{"UPDATE_COMPLETE", "A=DELETE_FAILED", "failed after creating the new object"},
		{"UPDATE_COMPLETE", "", "outcome unknown"},
	} {
		var events []types.StackEvent
		for word := range strings.FieldsSeq(tt.events) {
			id, status, _ := strings.Cut(word, "=")
			events = append(events, types.StackEvent{LogicalResourceId: &id, ResourceStatus: types.ResourceStatus(status)})
		}
		p := progressOf(types.StackStatus(tt.status), events)
		if got := p.ResultOf(changeset.Entry{Address: "A", Action: changeset.Replace}).Describe(); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
