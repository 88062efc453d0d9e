// Package store is the server's database: webhook deliveries, repositories, pending reconciliations, plans, runs, and
// what was posted to the forge. It maps rows and manages transactions, and decides nothing. Approvals are in the
// ledger, so losing this database loses none.
//
// The database is SQLite, which one process owns, or PostgreSQL, which several share. Every query is written once for
// both.
//
// Every write takes its connection: a transaction of DB.InTx or DB.InLazyTx, so that a change and the job that it
// causes commit together, or DB.Write, which does not wait for the disk. Never use DB.Write inside a transaction: on
// SQLite, the transaction holds its only connection. Reads use DB.Read, and see what is committed.
//
// Transactions run one at a time on SQLite, and concurrently on PostgreSQL (read committed). So a transaction may rely
// on constraints and on rows that it has written or locked, but not on rows that it has only read.
package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/chant-bot/chant/sql/db"
)

// ErrNotFound means that there is no such row.
var ErrNotFound = errors.New("not found in the store")

// Conn is where a write runs: a transaction or DB.Write.
type Conn = db.DBTX

// DB is one open database.
type DB struct {
	// Write has a single connection on SQLite, which allows one writer. Waiting for that connection is fair, whereas
	// waiting for SQLite's lock is polling.
	Write *sql.DB
	// Read serves committed data while Write is busy. It refuses writes.
	Read *sql.DB
	// Postgres has the connections for LISTEN and COPY, which database/sql lacks. It is nil on SQLite.
	Postgres *pgxpool.Pool
	// password is that of new connections to PostgreSQL.
	password atomic.Pointer[string]

	log         *logSync      // nil on PostgreSQL
	checkpoints *checkpointer // nil on PostgreSQL
	commits     atomic.Int64
	wake        chan struct{} // holds a signal after a commit that may have queued a job
}

// riverVersion is the queue schema this program was built against.
const riverVersion = 8

// IsURL reports whether a data source is the URL of a PostgreSQL database rather
// than the path of an SQLite one.
func IsURL(source string) bool {
	return strings.HasPrefix(source, "postgres://") || strings.HasPrefix(source, "postgresql://")
}

// Open opens the database and brings its schema up to date. source is the path
// of an SQLite database, which is created if absent, or the URL of a PostgreSQL
// database, which must exist.
func Open(ctx context.Context, source string) (*DB, error) {
	if IsURL(source) {
		return openPostgres(ctx, source)
	}
	return openSQLite(ctx, source)
}

// InTx runs do in a write transaction, and commits unless do fails. It returns once the commit is on the disk, so use
// it for what users are told, and for what must be stored before a step starts. After a disk error, the transaction
// may still have committed.
func (d *DB) InTx(ctx context.Context, do func(*sql.Tx) error) error {
	if err := d.InLazyTx(ctx, do); err != nil {
		return err
	}
	return d.log.wait()
}

// InLazyTx is InTx without waiting for the disk. Use it for what can be derived again, such as that a delivery was
// processed. A crash of the process loses nothing. A power cut may lose it, together with all later commits. On
// PostgreSQL it is the same as InTx.
func (d *DB) InLazyTx(ctx context.Context, do func(*sql.Tx) error) error {
	err := d.lazyTx(ctx, do)
	if err == nil {
		d.mayHaveQueued()
	}
	return err
}

// lazyTx is InLazyTx without waking the job queue.
func (d *DB) lazyTx(ctx context.Context, do func(*sql.Tx) error) error {
	tx, err := d.Write.BeginTx(ctx, nil)
	if err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	if err := do(tx); err != nil {
		return errors.Join(err, rollback(tx))
	}
	if err := tx.Commit(); err != nil {
		return fmt.Errorf("committing: %w", err)
	}
	d.commits.Add(1)
	d.checkpoints.committed()
	return nil
}

// rollback ends a transaction that failed. One whose connection is gone or whose
// context ended is rolled back already.
func rollback(tx *sql.Tx) error {
	if err := tx.Rollback(); !errors.Is(err, sql.ErrTxDone) {
		return err
	}
	return nil
}

// Committed signals commits that may have queued a job. Signals that are not received in time are merged.
func (d *DB) Committed() <-chan struct{} { return d.wake }

func (d *DB) mayHaveQueued() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// Close closes the database. Whatever was committed stays.
func (d *DB) Close() error {
	errs := []error{d.checkpoints.close(), d.log.close()}
	for _, pool := range []*sql.DB{d.Read, d.Write} {
		if pool != nil {
			errs = append(errs, pool.Close())
		}
	}
	if d.Postgres != nil {
		d.Postgres.Close()
	}
	return errors.Join(errs...)
}
