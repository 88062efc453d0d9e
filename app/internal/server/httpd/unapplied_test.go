package httpd

import (
	"database/sql"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

func TestTheOverviewListsUnappliedMerges(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t, engine.GitHub), t.Context()
	repo := s.seed(1, "infra", report.Applied)
	must(t, s.db.InTx(ctx, func(tx *sql.Tx) error {
		_, _, err := store.NewSubjects(s.db).Raise(ctx, tx, store.Subject{RepoKey: repo.Key(), Kind: store.SubjectPull, Name: "7"}, s.now)
		return err
	}))
	stuck := pullview.Unapplied{Env: "prod", Reason: mergestatus.ReasonJobFailing, Status: "the record job keeps failing", Title: "<b>Resize</b>", MergedAt: s.now}
	must(t, pullview.UnappliedFact(7).Save(ctx, storage.New(s.db, time.Now), repo, []pullview.Unapplied{stuck}))
	page := s.operator().get("/").body
	for _, want := range []string{"Merged, and not applied", "#7 &lt;b&gt;Resize", `<span class="status bad">job-failing</span> the record job keeps failing`} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is not in\n%s", want, page)
		}
	}
	if page := s.signedIn("stranger").get("/").body; strings.Contains(page, "Resize") {
		t.Errorf("someone without access sees the merge:\n%s", page)
	}
}
