package httpd

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// counter opens connections on which database/sql must prepare every query.
type counter struct {
	driver  driver.Driver
	path    string
	queries atomic.Int64
}

type countedConn struct {
	driver.Conn

	queries *atomic.Int64
}

func (c *counter) Driver() driver.Driver { return c.driver }

func (c *counter) Connect(context.Context) (driver.Conn, error) {
	conn, err := c.driver.Open(c.path)
	return countedConn{conn, &c.queries}, err
}

func (c countedConn) Prepare(query string) (driver.Stmt, error) {
	c.queries.Add(1)
	return c.Conn.Prepare(query)
}

// queriesByPage counts the queries of each page, with size rows of every kind.
func queriesByPage(t *testing.T, size int) map[string]int64 {
	t.Helper()
	s, ctx := newSite(t, engine.GitHub), t.Context()
	repo := s.seed(1, "infra", report.Planned)
	log := steplog.OfApply(repo, "prod", "", strings.Repeat("a", 40))
	var roots []string
	for i := range size {
		roots = append(roots, fmt.Sprint("r", i))
		s.seed(int64(i+2), roots[i], report.Failed)
		s.waitingRun(repo, roots[i], i+2, nil)
		must(t, s.db.InTx(ctx, func(tx *sql.Tx) error {
			_, err := store.NewStepLogs(s.db).Save(ctx, tx, store.StepLog{Key: log.Key, Title: "infra: apply", Started: s.now.AddDate(0, 0, 1), HeadSize: 1}, "x")
			return err
		}))
	}
	remote, merges := s.declare(nil, roots...)
	for i, m := range merges {
		s.record(remote, record.Changes{Commit: m.Commit, Timestamp: day(i + 1), Roots: appliedIn("r0", did("create", "a."+roots[i], i+1))})
	}
	// Store a summary as an earlier version did.
	_, err := s.db.Write.ExecContext(ctx, `UPDATE runs SET summary = '' WHERE env = 'prod'`)
	must(t, err)
	c := &counter{driver: s.db.Read.Driver()}
	must(t, s.db.Read.QueryRowContext(ctx, `SELECT file FROM pragma_database_list`).Scan(&c.path))
	read := s.db.Read
	t.Cleanup(func() { must(t, read.Close()) })
	s.db.Read = sql.OpenDB(c)
	counts, fill := map[string]int64{}, strings.NewReplacer("PLACE", placeQuery(repo.Key(), "prod", ""), "LOG", log.Key)
	for _, path := range []string{
		"/", "/roots", "/graph?PLACE", "/root?PLACE&name=r0", "/runs", "/runs?q=change", "/runs/1", "/runs/3", "/runs/3/plans/0",
		"/plans/1", "/logs/LOG?q=x", "/gates", "/deliveries", "/audit", "/changes", "/changes.csv", "/repository?PLACE", "/pull?PLACE&number=1",
	} {
		s.operator().get(fill.Replace(path)).want(t, http.StatusOK, "")
		if counts[path] = c.queries.Swap(0); counts[path] == 0 {
			t.Errorf("no query of %s was counted", path)
		}
	}
	return counts
}

func TestNoPageMakesAQueryPerRow(t *testing.T) {
	t.Parallel()
	if diff := cmp.Diff(queriesByPage(t, 1), queriesByPage(t, 5)); diff != "" {
		t.Errorf("queries (-small +large):\n%s", diff)
	}
}
