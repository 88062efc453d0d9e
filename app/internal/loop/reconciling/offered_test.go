package reconciling

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func TestNotesAndRepliesShowAllThatTheyOffer(t *testing.T) {
	t.Parallel()
	r := &Reconciler{}
	for _, kind := range offertest.Kinds {
		w := offertest.At(t, kind)
		at, run := place{Env: w.Policy.Env}, Run{Apply: w.Apply, Status: RunEnded}
		w.Check(t, "the note of the commit", note.Render(r.runView(engine.Repo{}, at, w.Policy, run).note, note.Limit(engine.GitHub)))

		s := story.Tell(story.Past{Merge: w.Own}, applying.StoryRun(w.Apply, false))
		run.Apply = applying.AsTold(w.Apply, s)
		v := r.reportView(engine.Repo{}, at, w.Policy, run, s.Report, noteStory(s))
		w.CheckOrigins(t, "the note of #2", note.Render(v.note, note.Limit(engine.GitHub)))

		refused := note.Refused{Kind: note.UnknownPlan, Op: w.Op, Gate: w.Gate.Name, Now: w.Gate.Digest, Plan: new(applying.AskedAt(w.Apply, w.Gate))}
		w.CheckOrigins(t, "a reply", note.Refusal(refused))
		refused.Plan = &note.Asked{}
		if reply := note.Refusal(refused); strings.Contains(reply, "chant approve") {
			t.Errorf("a reply offers a line without its plan:\n%s", reply)
		}
	}
}

func TestAnOpenPullRequestShowsAllThatItOffers(t *testing.T) {
	t.Parallel()
	w := offertest.At(t, gates.Main)
	in := note.Input{Report: w.Report}
	in.Report.Stage = report.Plan
	in.Report.Status = report.Planned
	in.Report.Approval.Includes = w.Report.Green.Merges
	in.Report.Green = nil
	in.Story.Inherited = applying.AskedAt(w.Apply, w.Gate).Origins.Parts
	delete(in.Story.Inherited, note.Part{Root: "app"})
	delete(in.Story.Inherited, report.PartOf(changeset.Entry{Member: "app", Address: "app.size"}))
	w.CheckOrigins(t, "the note", note.Render(in, note.Limit(engine.GitHub)))
	g := askedGate(in)
	w.CheckOrigins(t, "a list of gates", g.Notices+g.Approve)
	w.CheckOrigins(t, "the call of an approver", note.ActNow(in, "lead", "")+w.Line)
}

func TestAReviewIsNotSaidToCoverWhatIsNotPlanned(t *testing.T) {
	t.Parallel()
	env := func(name string, byReview bool) place {
		return place{Env: project.Env{Name: name, ApproveOnReview: byReview}}
	}
	dev := view{at: env("dev", true), note: note.Input{ByReview: true, Report: report.Report{Stage: report.Plan, Status: report.Planned}}}
	views := []view{
		dev, progressView(env("prod", true), project.StagePlan, note.Pending, "plan is running"),
		progressView(env("lab", false), project.StagePlan, note.Pending, "plan is running"),
	}
	dev.note.Unplanned = unplannedIn(views, dev.at)
	if text := note.Render(dev.note, note.Limit(engine.GitHub)); !strings.Contains(text, "A review does not cover `prod` until") {
		t.Error(text)
	}
}

func TestAMergedPullRequestIsNotAskedForAReview(t *testing.T) {
	t.Parallel()
	w := offertest.At(t, gates.Wave)
	refused := note.Refused{Kind: note.NoReview, Op: w.Op, Gate: w.Gate.Name, Now: w.Gate.Digest, Names: []string{"reviewer"}}
	if reply := note.Refusal(refused); strings.Contains(reply, "chant approve") || !strings.Contains(reply, "Ask `@reviewer` to post the line") {
		t.Error(reply)
	}
}
