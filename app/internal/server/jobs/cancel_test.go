package jobs

import (
	"slices"
	"testing"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestCancelFromAnotherProcessReachesOnlyTheSelectedJobs(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 1}
		client, err := idleClient(d)
		check(err)
		jobs, err := client.InsertMany(t.Context(), []river.InsertManyParams{
			{Args: PlanArgs{RepoKey: repo.Key(), Number: 7}},
			{Args: ApplyArgs{RepoKey: repo.Key(), Branch: "main", Env: "prod"}},
			{Args: PlanArgs{RepoKey: repo.Key(), Number: 8}},
			{Args: PlanArgs{RepoKey: "another", Number: 7}},
			{Args: ApplyArgs{RepoKey: repo.Key(), Branch: "main", Env: "dev"}},
		})
		check(err)
		for which, want := range map[hosting.CancelFilter][]string{
			{Number: 7}: {"plan of #7"}, {Env: "prod"}: {"apply to prod"}, {Branch: "next"}: nil, {Number: 8, Before: time.Unix(1, 0)}: nil,
		} {
			if got, err := Cancel(t.Context(), d, repo, which, "alice"); err != nil || !slices.Equal(got, want) {
				t.Errorf("%+v cancelled %v, %v", which, got, err)
			}
		}
		for i, job := range jobs {
			ctx, c, err := (&Jobs{Runner: &Runner{}, DB: d, Stage: &stage.Stage{Now: time.Now}}).control(t.Context(), job.Job)
			check(err)
			c.stop()
			if err := runctl.Cancelled(ctx); (err != nil) != (i < 2) {
				t.Errorf("job %s: %v", job.Job.EncodedArgs, err)
			}
		}
	})
}
