package reconciling

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
)

func TestOperatorsSeeATroubleWithoutTheForge(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	facts := looptest.Facts{}
	client := &repository.Client{}
	r := &Reconciler{Host: hosting.Host{Stage: &stage.Stage{Now: time.Now}, Facts: facts, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
	trouble := mergestatus.Trouble{Kind: gather.JobSettle, Ref: "job-7", Cause: "network error"}
	mergedAt := time.Unix(1000, 0).UTC()
	const merged, open = 1, 2
	err := errors.Join(
		pullview.StatesFact(merged).Save(ctx, facts, client.Repo, []pullview.PullState{{Env: "dev", Closed: true, Done: true}, {Env: "test", Closed: true}, {Env: "prod", Closed: true}}),
		pullview.UnappliedFact(merged).Save(ctx, facts, client.Repo, []pullview.Unapplied{{Env: "test", Reason: mergestatus.ReasonRecording, Title: "Change", MergedAt: mergedAt}}),
		pullview.StatesFact(open).Save(ctx, facts, client.Repo, []pullview.PullState{{Env: "prod"}}),
	)
	if err != nil {
		t.Fatal(err)
	}
	failing := func(env string) pullview.Unapplied {
		return pullview.Unapplied{Env: env, Reason: mergestatus.ReasonJobFailing, Status: trouble.Wait().Description, Title: "Change", MergedAt: mergedAt}
	}
	for number, want := range map[int][]pullview.Unapplied{merged: {failing("test"), failing("prod")}, open: nil} {
		if err := StorePullTrouble(ctx, r, client, number, trouble); err != nil {
			t.Fatal(err)
		}
		got, err := pullview.UnappliedFact(number).Load(ctx, facts, client.Repo)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("#%d: %v\n%s", number, err, diff)
		}
	}
}
