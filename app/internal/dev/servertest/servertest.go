// Package servertest starts a server, and lets a test wait until it has no job left, so that the test can check the result once.
package servertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// patience ends a wait for a job that never ends. Passing tests do not depend on it.
const patience = 5 * time.Minute

// ErrUnmet means that the server is idle and the expected result is not there.
var ErrUnmet = errors.New("no job is left, and it did not happen")

// Server watches a server through its database.
type Server struct {
	// Database is an SQLite file or a PostgreSQL URL.
	Database string
	// Deliver returns once the forge has sent all its webhooks.
	Deliver func(context.Context) error
	// Repo limits the watch to one repository, if tests share the server. It needs SQLite.
	Repo engine.Repo
	// Busy is set while the test pauses a job or makes one fail, so that the server cannot become idle.
	Busy bool
}

// Expect waits until the server is idle, and then calls holds once. If the server is Busy, it waits until holds is true.
func (s *Server) Expect(ctx context.Context, holds func() bool) error {
	if s.Busy {
		return poll(ctx, func() (bool, error) { return holds(), nil })
	}
	if err := s.Idle(ctx); err != nil {
		return err
	}
	if !holds() {
		return ErrUnmet
	}
	return nil
}

// Idle waits until the first sweep is over, the forge has no webhook to send, and the server has no job left.
// It ignores notifications, whose receiver may be down.
func (s *Server) Idle(ctx context.Context) error {
	db, err := s.open()
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	own, deliveries := s.filters()
	query, err := db.PrepareContext(ctx, strings.NewReplacer("JOBS", own, "DELIVERIES", deliveries).Replace(snapshot))
	if err != nil {
		return err
	}
	defer func() { _ = query.Close() }()
	var now work
	err = poll(ctx, func() (bool, error) {
		before, err := s.look(ctx, query)
		if now = before; err != nil || before.jobs != "" || before.unprocessed || !before.swept {
			return false, err
		}
		// The last job may have caused a webhook.
		now, err = s.look(ctx, query)
		return now == before, err
	})
	if err != nil {
		return fmt.Errorf("waiting for the server to become idle, last with %+v: %w", now, err)
	}
	return nil
}

// Sweep runs one sweep, as if its interval had passed, and waits for the jobs that it starts.
func (s *Server) Sweep(ctx context.Context) error {
	if err := s.Idle(ctx); err != nil { // an unfinished sweep would replace this one
		return err
	}
	db, err := store.Open(ctx, s.Database)
	if err != nil {
		return err
	}
	if err := errors.Join(queueSweep(ctx, db), db.Close()); err != nil {
		return err
	}
	return s.Idle(ctx)
}

func queueSweep(ctx context.Context, db *store.DB) error {
	quiet := slog.New(slog.DiscardHandler)
	replica, err := queue.NewReplica(db, quiet)
	if err != nil {
		return err
	}
	client, err := queue.New(replica, queue.Config(quiet))
	if err != nil {
		return err
	}
	return db.InTx(ctx, func(tx *sql.Tx) error {
		_, err := client.InsertTx(ctx, tx, jobs.SweepArgs{}, nil)
		return err
	})
}

// Completed counts the jobs of a kind that have succeeded.
func (s *Server) Completed(ctx context.Context, kind string) (n int, _ error) {
	db, err := s.open()
	if err != nil {
		return 0, err
	}
	own, _ := s.filters()
	err = db.QueryRowContext(ctx, `SELECT count(*) FROM river_job WHERE state = 'completed' AND kind = $1 AND `+own, kind).Scan(&n)
	return n, errors.Join(err, db.Close())
}

// work is a snapshot of the queue.
type work struct {
	jobs               string
	unprocessed, swept bool
	lastDelivery       int64
}

// One query, because one transaction turns a delivery into a job. A server sweeps when it becomes the leader.
// Each part has an index, since tests ask often.
const snapshot = `SELECT
	(SELECT coalesce(string_agg(kind || ' ' || CAST(state AS TEXT), ', '), '') FROM river_job
		WHERE state IN ('available', 'pending', 'retryable', 'running', 'scheduled') AND kind <> 'notify' AND JOBS),
	EXISTS (SELECT 1 FROM deliveries WHERE state = 'pending' AND DELIVERIES)
		OR EXISTS (SELECT 1 FROM deliveries WHERE state = 'waiting' AND DELIVERIES),
	EXISTS (SELECT 1 FROM river_job, river_leader WHERE kind = 'sweep' AND finalized_at >= elected_at),
	coalesce((SELECT id FROM deliveries WHERE DELIVERIES ORDER BY id DESC LIMIT 1), 0)`

func (s *Server) look(ctx context.Context, query *sql.Stmt) (w work, _ error) {
	if err := s.Deliver(ctx); err != nil {
		return w, err
	}
	err := query.QueryRowContext(ctx).Scan(&w.jobs, &w.unprocessed, &w.swept, &w.lastDelivery)
	return w, err
}

func (s *Server) filters() (jobs, deliveries string) {
	if s.Repo.ID == 0 {
		return "TRUE", "TRUE"
	}
	return fmt.Sprintf("args ->> 'repo' = '%s'", s.Repo.Key()), fmt.Sprint("repo_id = ", s.Repo.ID)
}

func (s *Server) open() (*sql.DB, error) {
	if store.IsURL(s.Database) {
		return sql.Open("pgx", s.Database)
	}
	return sql.Open("sqlite", "file:"+s.Database+"?mode=ro&_pragma=busy_timeout(60000)")
}

// poll looks less often the longer it waits, to leave the CPU to the server.
func poll(ctx context.Context, done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for pause := 10 * time.Millisecond; ; pause = min(pause*5/4, 200*time.Millisecond) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}
