package commands

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
)

func TestAMergedPullRequestIsNotAskedForAReview(t *testing.T) {
	t.Parallel()
	w := offertest.At(t, applygates.Wave)
	refused := note.Refused{Kind: note.NoReview, Op: w.Op, Gate: w.Gate.Name, Now: w.Gate.Digest, Names: []string{"reviewer"}}
	if reply := note.Refusal(refused); strings.Contains(reply, "chant approve") || !strings.Contains(reply, "Ask `@reviewer` to post the line") {
		t.Error(reply)
	}
}
