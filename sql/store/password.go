package store

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// ChangePassword makes new connections use the password in source, if the database accepts it. SQLite has none.
func (d *DB) ChangePassword(ctx context.Context, source string) error {
	if d.Postgres == nil {
		return nil
	}
	parsed, err := pgxpool.ParseConfig(source)
	if err != nil {
		return err // the error does not include the password
	}
	config := d.Postgres.Config().ConnConfig
	config.Password = parsed.ConnConfig.Password
	if config.Password == *d.password.Load() {
		return nil
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return fmt.Errorf("opening database %s: %w", shown(source), err)
	}
	d.password.Store(new(config.Password))
	return conn.Close(ctx)
}

func (d *DB) setPassword(_ context.Context, config *pgx.ConnConfig) error {
	config.Password = *d.password.Load()
	return nil
}
