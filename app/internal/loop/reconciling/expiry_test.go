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
		publish.HistoryFact(7, pullview.View{}).Name(): "7", pullview.StatesFact(7).Name(): "7", gather.PlanningFact(7).Name(): "7", "reviews:7": "7",
		gather.ReviewedFact(7).Name(): "7", pullview.StandingsFact(71).Name(): "71", "note:7:<!-- chant-pr:prod -->": "7",
		"once:" + repository.CommentMarker + "call:" + project.OpPull(7, "net") + ":pr-apply -->": "7",
		repository.CommentMarker + "stopped:7:prod: ":                                             "7",
		gather.TickFact("1234").Name():                                                            "", "status:1234:chant/apply": "",
		gather.DispatchFact(numbered).Name(): stays, gather.RequestFact(numbered).Name(): stays, gather.RetryFact("7", "").Name(): stays,
		gather.RejectedFact("7").Name(): stays, branchMarkFact("7").Name(): stays, gather.FreezesFact("7").Name(): stays, hosting.NewsFact("7").Name(): stays, pullview.PushesFact("7").Name(): stays, "notified:7:": stays,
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
