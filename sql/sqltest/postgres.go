package sqltest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/uuid"
	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/sql/store"
)

// serverVariable has the URL of a PostgreSQL server for tests, which Main starts if it is not set. missingVariable
// says why there is none.
const (
	serverVariable  = "CHANT_TEST_POSTGRES"
	missingVariable = "CHANT_TEST_POSTGRES_MISSING"
)

// template is the migrated database that each test's database is copied from.
const template = "chant_template"

// Main runs a package's tests with a PostgreSQL server of their own, and returns the exit code. If PostgreSQL is not
// installed, the tests that need it skip.
func Main(m *testing.M) int {
	if os.Getenv(serverVariable) != "" {
		return m.Run()
	}
	s, err := Start(context.Background())
	if err != nil {
		_ = os.Setenv(missingVariable, err.Error())
		return m.Run()
	}
	_ = os.Setenv(serverVariable, s.URL)
	code := m.Run()
	if err := s.Remove(); err != nil {
		fmt.Fprintln(os.Stderr, "ending the PostgreSQL server of the tests:", err)
		return max(code, 1)
	}
	return code
}

// Postgres returns the URL of a new, migrated database on Main's server. It is never dropped, because that would block
// other tests.
func Postgres(tb testing.TB) string {
	tb.Helper()
	server := os.Getenv(serverVariable)
	if server == "" {
		testenv.Postgres(tb)
		tb.Fatalf("no PostgreSQL server: %s", os.Getenv(missingVariable))
	}
	admin, err := sql.Open("pgx", server)
	if err != nil {
		tb.Fatal(err)
	}
	name := "test_" + strings.ReplaceAll(uuid.NewString(), "-", "")
	if _, err := admin.ExecContext(tb.Context(), "CREATE DATABASE "+name+" TEMPLATE "+template+" STRATEGY FILE_COPY"); err != nil {
		tb.Fatal(errors.Join(err, admin.Close()))
	}
	if err := admin.Close(); err != nil {
		tb.Fatal(err)
	}
	return database(server, name)
}

// database is the URL of another database of a server.
func database(server, name string) string {
	return strings.Replace(server, "/postgres?", "/"+name+"?", 1)
}

// Server is a PostgreSQL server on loopback, without fsync. It ends with the process that started it.
type Server struct {
	// URL of its database postgres.
	URL string

	process *testenv.PostgresServer
}

// Start makes and starts a server, with the migrated template in it.
func Start(ctx context.Context) (*Server, error) {
	process, err := testenv.StartPostgres(ctx)
	if err != nil {
		return nil, err
	}
	s := &Server{URL: process.URL, process: process}
	if err := s.makeTemplate(ctx); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

func (s *Server) makeTemplate(ctx context.Context) error {
	admin, err := sql.Open("pgx", s.URL)
	if err != nil {
		return err
	}
	if _, err := admin.ExecContext(ctx, "CREATE DATABASE "+template); err != nil {
		return errors.Join(err, admin.Close())
	}
	d, err := store.Open(ctx, database(s.URL, template))
	if err == nil {
		err = d.Close() // a template must have no connections
	}
	return errors.Join(err, admin.Close())
}

// Run starts the server again after Stop, and waits until it answers.
func (s *Server) Run(ctx context.Context) error { return s.process.Run(ctx) }

// Stop ends the server, and every connection to it. What was committed stays.
func (s *Server) Stop() error { return s.process.Stop() }

// Remove stops the server and removes its files.
func (s *Server) Remove() error { return s.process.Remove() }
