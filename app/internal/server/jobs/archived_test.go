package jobs

import (
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestOnlyAnInterruptedApplyOutlastsArchiving(t *testing.T) {
	t.Parallel()
	db := sqltest.Open(t)
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 1, Owner: "acme", Name: "old"}
	w := &applyWorker{Jobs: &Jobs{Facts: storage.New(db, time.Now)}}
	if err := db.InTx(t.Context(), func(tx *sql.Tx) error { return store.NewRepos(db).Upsert(t.Context(), tx, store.Repo{Repo: repo}) }); err != nil {
		t.Fatal(err)
	}
	args := ApplyArgs{RepoKey: repo.Key(), Env: "prod"}
	if err := errors.Join(retryLater(matching.ErrArchived), w.keepIfInterrupted(t.Context(), args)); err != nil {
		t.Errorf("a job does not end: %v", err)
	}
	if err := w.Facts.NewJournal(repo, "prod", "").Save(t.Context(), &applying.Apply{Report: report.Report{Status: report.Planned}}); err != nil {
		t.Fatal(err)
	}
	if _, snoozed := errors.AsType[*river.JobSnoozeError](w.keepIfInterrupted(t.Context(), args)); !snoozed {
		t.Error("the job of a running apply ends")
	}
}
