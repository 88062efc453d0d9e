//go:build e2e || soak

package gitea_test

import (
	"database/sql"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riversqlite"

	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// react lets the server, if there is one, do all that follows from a user's action.
func (w *world) react() {
	w.t.Helper()
	switch {
	case w.database == "":
	case w.relay != nil && w.losing:
		w.sweep()
	default:
		w.idle()
	}
}

// idle waits until every webhook is delivered and the server has no job left.
func (w *world) idle() {
	w.t.Helper()
	w.runUntil(func() bool { return false })
}

// runUntil is idle that returns early, with true, once something has happened.
func (w *world) runUntil(happened func() bool) (early bool) {
	w.t.Helper()
	db := w.openDatabase()
	defer db.Close()
	// A stored delivery has a job, and Gitea sends the webhooks of a job's request before the job ends.
	// So nothing is under way if no job is left and, after that, no delivery is held.
	const query = `SELECT
		(SELECT count(*) FROM river_job WHERE finalized_at IS NULL),
		(SELECT count(*) FROM river_job WHERE kind = 'sweep'),
		(SELECT coalesce(max(kind), '') FROM river_job WHERE attempt > 3)`
	giteatest.Eventually(w.t, "the server to finish its jobs", func() bool {
		var left, sweeps int
		var failing string
		if err := db.QueryRowContext(w.t.Context(), query).Scan(&left, &sweeps, &failing); err != nil {
			w.t.Fatal(err)
		}
		if failing != "" {
			w.t.Fatalf("a %s job has failed three times", failing)
		}
		early = happened()
		return !w.deliver(w.t) && left == 0 && sweeps >= w.sweeps || early
	})
	return early
}

// sweep queues the job that the server's timer would, and waits for all that follows.
func (w *world) sweep() {
	w.t.Helper()
	db := w.openDatabase()
	defer db.Close()
	queue := must(river.NewClient(riversqlite.New(db), &river.Config{}))(w.t)
	must(queue.Insert(w.t.Context(), jobs.SweepArgs{}, nil))(w.t)
	w.sweeps++
	w.idle()
}

// openDatabase gives access to the job queue. The metrics would need a token once sign-in is on.
func (w *world) openDatabase() *sql.DB {
	w.t.Helper()
	return must(sql.Open("sqlite", "file:"+w.database+"?mode=rw&_txlock=immediate&_pragma=busy_timeout(60000)"))(w.t)
}
