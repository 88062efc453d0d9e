//go:build e2e || soak

package app_test

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"
)

// crashed makes a stopped server's database look as if it had crashed while running a job that was suspected of earlier
// crashes.
func (w *world) crashed(kind, queue, args string, before int) {
	w.t.Helper()
	db := must(w.t)(sql.Open("sqlite", "file:"+w.watch.Database)).(*sql.DB)
	defer db.Close()
	must(w.t)(db.ExecContext(w.ctx, `INSERT INTO replicas (id, seen_at) VALUES ('crashed', 0)`))
	must(w.t)(db.ExecContext(w.ctx, `INSERT INTO river_job (kind, queue, state, attempt, max_attempts, args, metadata)
		VALUES ($1, $2, 'running', 1, 25, jsonb_set($3, '$.repo', (SELECT repo_key FROM subjects LIMIT 1)), jsonb($4))`,
		kind, queue, args, fmt.Sprintf(`{"crashes": %d, "onTrial": true}`, before)))
}

func TestJobsOfRepeatedCrashesAreSetAsideUntilSomebodyAsks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	w.idle()
	stop()

	w.crashed("plan", "plan", fmt.Sprintf(`{"number": %d, "head": %q, "baseBranch": "main", "again": true}`, pr.Number, pr.Head()), 2)
	stop = w.serve()
	w.awaitStatus(pr.Head(), "chant/plan", "failure", "plan job set aside: the server crashed 3 times")
	w.await("the way to try again", func() bool { return strings.Contains(w.notes(), "or push to try again") })
	must(t)(w.Forge.As(w.Alice).Comment(pr, "chant plan"))
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root")
	merge := must(t)(pr.Merge("merge", w.Alice)).(string)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	w.idle()
	stop()

	w.crashed("apply", "apply", fmt.Sprintf(`{"branch": "main", "env": "prod", "commit": %q}`, merge), 4)
	defer w.serve()()
	const aside = "apply job set aside: the server crashed 5 times"
	w.until(func() bool {
		return w.scheduled("apply") && strings.Contains(w.notes(), "Comment `chant apply` to try it now") &&
			strings.Contains(w.Repo.Status(merge, "chant/apply").Description, aside) && strings.Contains(w.Repo.Status(pr.Head(), "chant/apply").Description, aside)
	})
	must(t)(w.Forge.As(w.Alice).Comment(pr, "chant apply"))
	w.until(func() bool { return w.completed("apply") == 1 })
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
}

// until is like await, for a server that is never idle because a job is postponed.
func (w *world) until(done func() bool) {
	w.t.Helper()
	for ; !done(); time.Sleep(10 * time.Millisecond) {
		if w.ctx.Err() != nil {
			w.t.Fatalf("%s\n%s", w.statuses(), w.notes())
		}
	}
}

func (w *world) scheduled(kind string) (found bool) {
	db := must(w.t)(sql.Open("sqlite", "file:"+w.watch.Database+"?mode=ro")).(*sql.DB)
	defer db.Close()
	return db.QueryRowContext(w.ctx, `SELECT true FROM river_job WHERE kind = $1 AND state = 'scheduled'`, kind).Scan(&found) == nil
}
