package gather

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/story"
)

func TestNotesAndRepliesShowAllThatTheyOffer(t *testing.T) {
	t.Parallel()
	r := Reader{Host: &hosting.Host{Stage: &stage.Stage{}}}
	for _, kind := range offertest.Kinds {
		w := offertest.At(t, kind)
		at, run := place{Env: w.Policy.Env}, hosting.Run{Apply: w.Apply, Status: hosting.RunEnded}
		w.Check(t, "the note of the commit", note.Render(r.RunView(engine.Repo{}, at, w.Policy, run).Note, note.Limit(engine.GitHub)))

		s := story.Tell(story.Past{Merge: w.Own}, runview.StoryRun(w.Apply, false))
		run.Apply = runview.AsTold(w.Apply, s)
		v := r.reportView(engine.Repo{}, at, w.Policy, run, s.Report, mergestatus.NoteStory(s))
		w.CheckOrigins(t, "the note of #2", note.Render(v.Note, note.Limit(engine.GitHub)))

		refused := note.Refused{Kind: note.UnknownPlan, Op: w.Op, Gate: w.Gate.Name, Now: w.Gate.Digest, Plan: new(runview.AskedAt(w.Apply, w.Gate))}
		w.CheckOrigins(t, "a reply", note.Refusal(refused))
		refused.Plan = &note.Asked{}
		if reply := note.Refusal(refused); strings.Contains(reply, "chant approve") {
			t.Errorf("a reply offers a line without its plan:\n%s", reply)
		}
	}
}
