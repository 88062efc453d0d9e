package reconciling

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

func TestOnlyPostsThatCanBeDerivedAgainExpire(t *testing.T) {
	t.Parallel()
	const stays = "stays"
	numbered := place{Env: project.Env{Name: "7"}}
	for target, want := range map[string]string{
		publish.HistoryTarget(7, pullview.View{}): "7", pullview.StatesTarget(7): "7", gather.PlanningTarget(7): "7", "reviews:7": "7",
		gather.ReviewedTarget(7): "7", pullview.StandingsTarget(71): "71", "note:7:<!-- chant-pr:prod -->": "7",
		"once:" + repository.CommentMarker + "call:" + project.OpPull(7, "net") + ":pr-apply -->": "7",
		repository.CommentMarker + "stopped:7:prod: ":                                             "7",
		gather.TickTarget("1234"):                                                                 "", "status:1234:chant/apply": "",
		gather.DispatchTarget(numbered): stays, gather.RequestTarget(numbered): stays, gather.RetryTarget("7", ""): stays,
		gather.RejectedTarget("7"): stays, branchMarkTarget("7"): stays, gather.FreezesTarget("7"): stays, hosting.NewsTarget("7"): stays, pullview.PushesTarget("7"): stays, "notified:7:": stays,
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
