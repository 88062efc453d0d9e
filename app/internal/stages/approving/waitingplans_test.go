package approving

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

func TestWaitingRoundIsApprovedWithoutItsReport(t *testing.T) {
	t.Parallel()
	document := func(stamp string) *changeset.Document {
		part := stagetest.PlannedPart("app", changeset.Entry{
			Member: "app", Lexicon: "terraform", Planner: "terraform", Address: "a.b", Type: "a", Action: changeset.Create,
			Attributes: []changeset.Attribute{{Path: "stamp", After: digest.StringOf(stamp)}},
		})
		*part.Member.PlanDigest, _ = digest.Of("test", digest.StringOf(stamp))
		doc, err := changeset.Compose([]changeset.Part{part}, "")
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	client, approved := stagetest.NewClient(t, gittest.Bare(t)), document("Monday")
	q := gate.Query{Op: "green-1", Gate: "pr-apply-round-2", Env: "prod", Now: time.Now()}
	q.Digest, _ = changeset.WaveDigest(approved.Members)
	waitAndApprove := func(sources map[string]string) (HandApproved, error) {
		if _, err := (guards.Question{Client: client, Query: q}).About(cover.Side{Doc: approved, Sources: sources}, nil).Answer(t.Context()); err != nil {
			t.Fatal(err)
		}
		return Approve(t.Context(), &stage.Stage{Now: time.Now}, HandApproval{
			Client: client, Declaration: &project.Declaration{},
			Approval: gate.Approval{Act: gate.Act{Op: q.Op, Gate: q.Gate, By: "github:alice"}, Digest: q.Digest},
		})
	}
	sources := map[string]string{"app": "first"}
	done, err := waitAndApprove(sources)
	if err != nil || !done.WithDocument || done.Line.Sources != cover.SourcesHash(sources) {
		t.Fatalf("got %+v, %v", done, err)
	}
	later, changed := guards.Question{Client: client, Query: q}, document("Tuesday")
	later.Query.Digest, _ = changeset.WaveDigest(changed.Members)
	if got, err := later.About(cover.Side{Doc: changed}, nil).Answer(t.Context()); err != nil || got.Code != gate.CodeOtherDigest || !strings.Contains(got.Reason, "`a.b`: `stamp` is \"Tuesday\" now, \"Monday\" was approved.") {
		t.Errorf("the differing attribute is not named: %+v, %v", got, err)
	}
	if _, err := waitAndApprove(map[string]string{"app": "second"}); err == nil || !strings.Contains(err.Error(), "--sources "+cover.SourcesHash(map[string]string{"app": "second"})) {
		t.Errorf("one digest with two sources gave %v", err)
	}
}
