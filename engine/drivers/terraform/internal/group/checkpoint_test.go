package group

import (
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestAPartFollowsTheCheckpointsOfAFirstState(t *testing.T) {
	t.Parallel()
	state := func(lineage string, serial int64) digest.Value {
		return digest.ObjectOf(map[string]digest.Value{"lineage": digest.StringOf(lineage), "serial": digest.IntOf(serial)})
	}
	m := memberRecord{Sent: checkpoints{Count: 2, Contents: []string{"a hash of something else"}}}
	now := state("the backend's", 4)
	if got, want := m.following(now, state("chant's", 1)), state("the backend's", 5); !got.Equal(want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if m.mayHave(now) {
		t.Error("a state that was never sent counts as a checkpoint")
	}
}
