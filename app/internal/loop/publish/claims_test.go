package publish

import (
	"testing"

	"github.com/chant-bot/chant/comments/note"
)

func TestWorstClaim(t *testing.T) {
	t.Parallel()
	ok, waits, failed := Claim{State: note.Success, Description: "ok"}, Claim{State: note.Pending, Description: "waits"}, Claim{State: note.Failure, Description: "failed"}
	draft := Claim{State: note.Pending, Description: "draft", Declined: true}
	for want, all := range map[string]map[int]Claim{
		"waits":      {1: waits},
		"#2: waits":  {1: ok, 2: waits},
		"#3: failed": {1: waits, 2: ok, 3: failed},
		"#1: ok":     {2: ok, 1: ok},
		"ok":         {1: draft, 2: ok},
		"draft":      {1: draft},
	} {
		if got := worstClaim(all).Description; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
