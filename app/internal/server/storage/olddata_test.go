package storage_test

import (
	"database/sql"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
)

// withFailedRun returns a store whose run 1 has failed without a change.
func withFailedRun(t *testing.T) *storage.Facts {
	t.Helper()
	f := storage.New(sqltest.Open(t), clock)
	a := &applying.Apply{Branch: "main", Report: reportOf(t, report.Apply, report.Failed)}
	noError(t, f.DB.InTx(t.Context(), func(tx *sql.Tx) error { return f.NewJournal(repo, "prod", "").SaveTx(t.Context(), tx, a) }))
	return f
}

func TestOldSummaryHasItsCancelInItsVerdict(t *testing.T) {
	t.Parallel()
	f := withFailedRun(t)
	for verdict, want := range map[string]bool{"cancelled by bob": true, "drift correction: cancelled by bob": true, "failed": false} {
		forgetest.Must(f.DB.Write.ExecContext(t.Context(), "UPDATE runs SET summary = $1", `{"status":"failed","pulls":"","verdict":"`+verdict+`"}`))
		if got := forgetest.Must(f.ListRuns(t.Context(), 0, 1))[0].Cancelled; got != want {
			t.Errorf("%q: cancelled is %v, want %v", verdict, got, want)
		}
	}
}

func TestOldAuditEntriesAreCompleted(t *testing.T) {
	t.Parallel()
	f := withFailedRun(t)
	const comment = "https://forge.test/acme/infra/pull/7#issuecomment-1"
	changes := applying.Changed(forgetest.Must(f.Run(t.Context(), 1)).Apply).String()
	for _, tt := range []struct{ action, result, stored, want string }{
		{"approve", "done", comment, "#7; " + comment},
		{"approve", "done", "#7; " + comment, "#7; " + comment},
		{"apply", "failed", "prod, run 1", "prod, run 1: " + changes},
		{"apply", "refused", "prod, run 2", "prod, run 2: " + changelog.Nothing},
		{"apply", "failed", "prod, run 2", "prod, run 2: the run has expired, and may have changed something; see chant audit"},
		{"apply", "applied", "prod, run 1: created 1", "prod, run 1: created 1"},
		{"cancel", "done", "prod, run 1", "prod, run 1"},
	} {
		noError(t, f.Audit(t.Context(), repo, hosting.AuditRow{Action: tt.action, Result: tt.result, Detail: tt.stored}))
		if got := forgetest.Must(f.AuditEntries(t.Context(), 0, 1))[0].Detail; got != tt.want {
			t.Errorf("%s %q is read as %q, want %q", tt.action, tt.stored, got, tt.want)
		}
	}
}

func TestReleasedPullRequestsAndRunsAreListed(t *testing.T) {
	t.Parallel()
	for _, db := range releasedDatabases {
		t.Run(db.release, func(t *testing.T) {
			t.Parallel()
			f := storage.New(sqltest.OpenAt(t, unpacked(t, db.file)), time.Now)
			runs := forgetest.Must(f.ListRuns(t.Context(), 0, 100))
			var pulls []storage.PullKey
			for _, run := range runs {
				whole := storage.Summary(forgetest.Must(f.Run(t.Context(), run.ID)))
				if run.RunSummary.Status != whole.Status || run.Cancelled != whole.Cancelled {
					t.Errorf("run %d is listed as %+v, and is %+v", run.ID, run.RunSummary, whole)
				}
				for number := range 10 {
					pulls = append(pulls, storage.PullKey{RepoKey: run.RepoKey, Number: number})
				}
			}
			all := forgetest.Must(f.PullStates(t.Context(), pulls))
			if len(all) == 0 && db != releasedDatabases[0] { // the oldest release stored no states
				t.Fatal("no pull request has a state")
			}
			for pull, states := range all {
				for _, s := range states {
					if s.Row.Phase == "" || s.RunID != 0 && s.Done && s.Result == "" {
						t.Errorf("#%d lacks its row or its result: %+v", pull.Number, s)
					}
				}
			}
		})
	}
}
