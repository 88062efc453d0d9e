package reconciling

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyPostsThatCanBeDerivedAgainExpire(t *testing.T) {
	t.Parallel()
	const stays = "stays"
	numbered := place{Env: project.Env{Name: "7"}}
	for target, want := range map[string]string{
		historyTarget(7, view{}): "7", StatesTarget(7): "7", planningTarget(7): "7", reviewsTarget(7): "7",
		reviewedTarget(7): "7", StandingsTarget(71): "71", "note:7:<!-- chant-pr:prod -->": "7",
		"once:" + repository.CommentMarker + "call:" + project.OpPull(7, "net") + ":pr-apply -->": "7",
		repository.CommentMarker + "stopped:7:prod: ":                                             "7",
		tickTarget("1234"): "", "status:1234:chant/apply": "",
		dispatchTarget(numbered): stays, requestTarget(numbered): stays, retryTarget("7", ""): stays,
		rejectedTarget("7"): stays, seenTarget("7"): stays, NewsTarget("7"): stays, PushesTarget("7"): stays, "notified:7:": stays,
		"once:" + repository.CommentMarker + "owners:" + project.OpGreen("1234", "") + ":prod -->": stays,
	} {
		got, ok := Expires(target)
		if !ok {
			got = stays
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
	}
}

func TestACommentFromBeforeTheHorizonDoesNotRun(t *testing.T) {
	t.Parallel()
	horizon := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for written, want := range map[time.Time]int{horizon.Add(-time.Second): 0, horizon: 1, {}: 1} {
		forge := &replyForge{comment: forges.Comment{Body: "chant help", Author: engine.Actor{Login: "alice", ID: 2}, CreatedAt: written}}
		_, err := HandleSince(t.Context(), &Reconciler{}, &repository.Client{Forge: forge}, engine.CommentRef{}, "", horizon)
		if err != nil || len(forge.replies) != want {
			t.Errorf("written at %s: %d replies and %v, want %d", written, len(forge.replies), err, want)
		}
	}
}
