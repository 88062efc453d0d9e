package gather

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/unread"
)

func TestAHoldsStatusKeepsItsNextStep(t *testing.T) {
	t.Parallel()
	item := unread.Item{Kind: unread.Withdrawal, Ref: engine.CommentRef{Number: 12345}, Author: engine.Actor{Login: strings.Repeat("a", 100)}}
	if got := HeldBy(item); got != note.Description(got) || !strings.Contains(got, "`chant apply`") {
		t.Error(got)
	}
}
