package ledger

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestARefusedRemoteOnlyFileLeavesNoLocalCommit(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	l := checkout(t, remote)
	before := add(t, l, "1").Tip
	gittest.Hook(t, remote, "pre-receive", "exit 1")
	_, err := l.UpdateFetched(t.Context(), "x", func(*Snapshot) ([]File, error) {
		return []File{{Path: "a", Content: []byte("a"), RemoteOnly: true}}, nil
	})
	if got := refOf(t, l, localRef); err == nil || got != before {
		t.Errorf("error %v with the local branch at %s, want one at %s", err, got, before)
	}
}
