package doctor

import (
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/storage"
)

func TestJudgeMerges(t *testing.T) {
	t.Parallel()
	now := time.Now()
	merge := func(number int, reason mergestatus.Reason, age time.Duration) storage.UnappliedMerge {
		return storage.UnappliedMerge{PullKey: storage.PullKey{Number: number}, Unapplied: pullview.Unapplied{Env: "prod", Reason: reason, Status: "waits", MergedAt: now.Add(-age)}}
	}
	for _, c := range []struct {
		merges []storage.UnappliedMerge
		want   []finding
	}{
		{nil, []finding{{status: OK, message: "no merge is waiting to apply"}}},
		{[]storage.UnappliedMerge{merge(1, mergestatus.ReasonApproval, time.Minute)}, []finding{{status: OK, message: "no merge has waited for an hour"}}},
		{
			[]storage.UnappliedMerge{merge(1, mergestatus.ReasonApproval, 3*time.Hour), merge(2, mergestatus.ReasonApproval, 2*time.Hour), merge(3, mergestatus.ReasonJobFailing, time.Minute)},
			[]finding{
				{status: Warning, message: "#1 has waited 3h0m in prod (approval): waits", fix: "the note on #1 has the next step"},
				{status: Failed, message: "#3 has waited 1m in prod (job-failing): waits", fix: "the note on #3 has the next step"},
			},
		},
	} {
		if got := judgeMerges(c.merges, now); !slices.Equal(got, c.want) {
			t.Errorf("got %v, want %v", got, c.want)
		}
	}
}
