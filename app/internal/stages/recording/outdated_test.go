package recording

import (
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

func TestAPartialApplyIsFoundAfterALaterAttempt(t *testing.T) {
	t.Parallel()
	const before, after = "2026-01-01T00:00:00.000Z", "2026-01-03T00:00:00.000Z"
	remote := gittest.Bare(t)
	var commits []string
	for range 4 {
		commits = append(commits, gittest.Write(t, remote, gittest.Commit{Branch: "main"}))
	}
	complete := record.Apply{Env: "prod", Base: commits[0], Commit: commits[1], Via: record.ViaMerges, Timestamp: before}
	part := record.Apply{Env: "prod", Base: commits[1], Commit: commits[2], Via: record.ViaMerges, Timestamp: after, Members: []string{"db"}, Behind: []string{"app"}}
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{
		record.GreenApplyPath("", "prod"):          complete.JSON(),
		record.PartPath("", "prod", commits[2], 1): part.JSON(),
		record.AttemptPath("", "prod"):             record.Attempt{Env: "prod", Base: commits[1], Commit: commits[3], Token: "0123456789abcdef", StartedAt: after}.JSON(),
	}})
	client := stagetest.NewClient(t, remote)
	stagetest.Must(t, client.FetchBranch(t.Context(), "main"))
	snap, err := client.Snapshot(t.Context())
	stagetest.Must(t, err)
	q := PullQuestion{Client: client, Policy: guards.Policy{Env: project.Env{Name: "prod"}}}
	env, err := repository.ReadEnv(snap, "", "prod")
	stagetest.Must(t, err)
	applies, err := appliesSince(t.Context(), snap, q, env, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC))
	stagetest.Must(t, err)
	if len(applies) != 1 || !slices.Equal(applies[0].Members, part.Members) {
		t.Errorf("got %+v", applies)
	}
}
