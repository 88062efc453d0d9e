package reconciling

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
)

func TestARunEndsOnlyTheStatusesOfOlderCommits(t *testing.T) {
	t.Parallel()
	line := []git.Commit{{SHA: "newer"}, {SHA: "head"}, {SHA: "older"}}
	for state, want := range map[string]struct {
		older   status
		pending []string
	}{
		note.Success: {status{state: note.Success, description: "included in the apply of head"}, []string{"newer"}},
		note.Pending: {status{state: note.Pending, description: continued}, []string{"older", "newer", "head"}},
		note.Failure: {status{state: note.Pending, description: continued}, []string{"older", "newer", "head"}},
	} {
		updates, pending := overtaken([]string{"older", "head", "newer", "rewritten"}, map[string]status{"head": {state: state}}, "head", line)
		if got := updates["older"]; len(updates) != 1 || got.state != want.older.state || got.description != want.older.description {
			t.Errorf("after %s: updates %v, want only older: %v", state, updates, want.older)
		}
		if !slices.Equal(pending, want.pending) {
			t.Errorf("after %s: tracks %v, want %v", state, pending, want.pending)
		}
	}
}
