package store

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
	"github.com/riverqueue/river/riverdriver/riverdatabasesql"
	"github.com/riverqueue/river/rivermigrate"

	"github.com/chant-bot/chant/sql/migrations"
)

// The connections of one process. Together with the one for LISTEN, they fit into the 20 that PgBouncer allows by
// default, and four replicas fit into PostgreSQL's 100. postgresOthers is for bulk copies.
const (
	postgresWriters = 13
	postgresReaders = 5
	postgresOthers  = 1
)

// idleTime is how long an idle connection stays open. Closing it frees its place in a pooler such as PgBouncer before
// other processes give up waiting, after two minutes.
const idleTime = time.Minute

// connectTime is how long one connection may take to be made, unless the URL
// says otherwise.
const connectTime = 10 * time.Second

// While another process migrates, its lock is polled at this interval in seconds, at most this many times.
const (
	lockEvery = 1
	lockTries = 300
)

func openPostgres(ctx context.Context, source string) (*DB, error) {
	d := &DB{wake: make(chan struct{}, 1)}
	if err := d.connect(ctx, source); err != nil {
		return nil, errors.Join(fmt.Errorf("opening database %s: %w", shown(source), withPoolerAdvice(err)), d.Close())
	}
	return d, nil
}

// withPoolerAdvice explains a setting that the URL or PGOPTIONS adds, and that PgBouncer refuses.
func withPoolerAdvice(err error) error {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && strings.HasPrefix(refusal.Message, "unsupported startup parameter") {
		return fmt.Errorf("%w; remove it from the database URL or PGOPTIONS, and set it with ALTER ROLE instead", err)
	}
	return err
}

func (d *DB) connect(ctx context.Context, source string) error {
	config, err := pgxpool.ParseConfig(source)
	if err != nil {
		return err // the error does not include the password
	}
	if config.ConnConfig.ConnectTimeout == 0 {
		config.ConnConfig.ConnectTimeout = connectTime
	}
	config.MinConns, config.MaxConns = 0, postgresOthers
	d.password.Store(new(config.ConnConfig.Password))
	config.BeforeConnect = d.setPassword
	d.Postgres, err = pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return err
	}
	d.Write = poolOf(*config.ConnConfig, postgresWriters, stdlib.OptionBeforeConnect(d.setPassword))
	d.Read = poolOf(*config.ConnConfig, postgresReaders, stdlib.OptionBeforeConnect(d.setPassword), stdlib.OptionAfterConnect(readOnly))
	return migratePostgres(ctx, d.Write)
}

func poolOf(config pgx.ConnConfig, conns int, options ...stdlib.OptionOpenDB) *sql.DB {
	pool := sql.OpenDB(textConnector{stdlib.GetConnector(config, options...)})
	pool.SetMaxOpenConns(conns)
	pool.SetMaxIdleConns(conns)
	pool.SetConnMaxIdleTime(idleTime)
	return pool
}

// textConnector opens connections that clean text arguments. Comments and tool output may have a NUL or invalid UTF-8,
// which PostgreSQL refuses.
type textConnector struct{ driver.Connector }

func (c textConnector) Connect(ctx context.Context) (driver.Conn, error) {
	opened, err := c.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	full, ok := opened.(*stdlib.Conn)
	if !ok {
		return nil, errors.Join(errors.New("the PostgreSQL driver is not the one this program needs"), opened.Close())
	}
	return textConn{full}, nil
}

type textConn struct{ *stdlib.Conn }

// CheckNamedValue implements driver.NamedValueChecker. It leaves other values than text to the driver.
func (textConn) CheckNamedValue(v *driver.NamedValue) error {
	if text, ok := v.Value.(string); ok {
		v.Value = plainText(text)
	}
	return nil
}

func plainText(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", "\uFFFD")
}

// readOnly makes a connection read-only. It runs a statement, because PgBouncer refuses or drops the setting as a startup
// parameter.
func readOnly(ctx context.Context, conn *pgx.Conn) error {
	if _, err := conn.Exec(ctx, "SET default_transaction_read_only = on"); err != nil {
		return errors.Join(err, conn.Close(ctx))
	}
	return nil
}

// shown is the URL of a database without its password.
func shown(source string) string {
	u, err := url.Parse(source)
	if err != nil { // do not show the error, which quotes the URL
		return "of this URL"
	}
	if u.User != nil {
		u.User = url.User(u.User.Username())
	}
	u.RawQuery = "" // a password may be among the parameters too
	return u.String()
}

// migratePostgres runs chant's migrations and the job queue's. If several processes start at once, one migrates and
// the others wait.
func migratePostgres(ctx context.Context, conn *sql.DB) error {
	locker, err := lock.NewPostgresSessionLocker(lock.WithLockTimeout(lockEvery, lockTries))
	if err != nil {
		return err
	}
	// No transaction, because a new enum value cannot be used in the transaction that adds it.
	queue := goose.NewGoMigration(migrations.QueueVersion, &goose.GoFunc{RunDB: postgresQueueUp}, nil)
	provider, err := goose.NewProvider(goose.DialectPostgres, conn, migrations.Postgres(),
		goose.WithGoMigrations(queue), goose.WithDisableGlobalRegistry(true), goose.WithSessionLocker(locker))
	if err != nil {
		return err
	}
	return migrate(ctx, provider)
}

func postgresQueueUp(ctx context.Context, conn *sql.DB) error {
	migrator, err := rivermigrate.New(riverdatabasesql.New(conn), nil)
	if err != nil {
		return err
	}
	_, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, &rivermigrate.MigrateOpts{TargetVersion: riverVersion})
	return err
}
