package story

import (
	"reflect"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestEachRootHasItsOwnApprovers(t *testing.T) {
	t.Parallel()
	applied := func(root string, pull int, approver string) record.Changes {
		resources := []record.ResourceChange{{Pulls: []int{pull}, Approvers: []string{approver}}}
		return record.Changes{Roots: []record.RootChanges{{Root: root, Outcome: record.OutcomeApplied, Resources: resources}}}
	}
	past := Past{Merge: record.Merge{PR: new(1)}, Runs: []record.Changes{applied("net", 1, "alice"), applied("app", 1, "bob"), applied("net", 2, "carol")}}
	if got := past.ApproversByRoot(); !reflect.DeepEqual(got, map[string][]string{"net": {"alice"}, "app": {"bob"}}) {
		t.Errorf("got %v", got)
	}
}
