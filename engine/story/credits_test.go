package story

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
)

func TestEachRootHasItsOwnApprovers(t *testing.T) {
	t.Parallel()
	applied := func(root string, pull int, approver string) record.Changes {
		resources := []record.ResourceChange{{Pulls: []int{pull}, Approvers: []string{approver}}}
		return record.Changes{Roots: []record.RootChanges{{Root: root, Outcome: record.OutcomeApplied, Resources: resources}}}
	}
	past := Past{Merge: record.Merge{PR: new(1)}, Runs: []record.Changes{applied("net", 1, "alice"), applied("app", 1, "bob"), applied("net", 2, "carol")}}
	if got := past.Result("").Credits; fmt.Sprint(len(got), got.Of("net").Approvals.Names(), got.Of("app").Approvals.Names()) != "2 [alice] [bob]" {
		t.Errorf("got %v", got)
	}
}

func TestAWithdrawnApprovalIsNotCredited(t *testing.T) {
	t.Parallel()
	merge := record.Merge{PR: new(1), Approved: &digest.Digest{}}
	merge.Approval.ApprovedBy = []string{"alice"}
	for ranUnder, want := range map[string]string{"alice bob": "alice", "bob": "bob", "": "alice"} {
		resources := []record.ResourceChange{{Pulls: []int{1}, Approvers: strings.Fields(ranUnder)}}
		run := record.Changes{Roots: []record.RootChanges{{Root: "app", Op: "pr-2", Outcome: record.OutcomeApplied, Resources: resources}}}
		if got := (Past{Merge: merge, Runs: []record.Changes{run}}).credits(true).Approvers(); strings.Join(got, " ") != want {
			t.Errorf("under %q: got %v, want %s", ranUnder, got, want)
		}
	}
}
