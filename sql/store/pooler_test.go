package store_test

import (
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

// The defaults that PgBouncer documents.
const defaultPoolSize = 20

var startupParameters = []string{"user", "database", "client_encoding", "datestyle", "timezone", "standard_conforming_strings", "application_name"}

// behindPooler returns the URL of a new database behind a fake PgBouncer in session mode.
func behindPooler(t *testing.T) string {
	t.Helper()
	return behind(t, relaySession)
}

// behind returns the URL of a new database whose connections go through a proxy.
func behind(t *testing.T, proxy func(client net.Conn, server string)) string {
	t.Helper()
	address, err := url.Parse(sqltest.Postgres(t))
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func(server string) {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go proxy(client, server)
		}
	}(address.Host)
	address.Host = listener.Addr().String()
	return address.String()
}

func relaySession(client net.Conn, address string) {
	defer client.Close()
	backend := pgproto3.NewBackend(client, client)
	first, _ := backend.ReceiveStartupMessage()
	startup, ok := first.(*pgproto3.StartupMessage)
	if !ok {
		return
	}
	for name := range startup.Parameters {
		if !slices.Contains(startupParameters, strings.ToLower(name)) {
			backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "08P01", Message: "unsupported startup parameter: " + name})
			_ = backend.Flush()
			return
		}
	}
	relay(client, address, startup)
}

func relay(client net.Conn, address string, startup *pgproto3.StartupMessage) {
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	message, _ := startup.Encode(nil)
	_, _ = server.Write(message)
	go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
	_, _ = io.Copy(client, server)
}

func TestBehindPgBouncerReadersStillCannotWrite(t *testing.T) {
	t.Parallel()
	d := sqltest.OpenAt(t, behindPooler(t))
	const write = "DELETE FROM job_locks"
	_, err := d.Write.ExecContext(t.Context(), write)
	if err := errors.Join(err, d.Postgres.Ping(t.Context())); err != nil {
		t.Fatal(err)
	}
	for range d.Read.Stats().MaxOpenConnections {
		conn, err := d.Read.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		if _, err := conn.ExecContext(t.Context(), write); err == nil || !strings.Contains(err.Error(), "read-only transaction") {
			t.Errorf("a reader's write: %v", err)
		}
	}
	const listener = 1 // the queue's LISTEN connection is outside the pool
	if n := d.Write.Stats().MaxOpenConnections + d.Read.Stats().MaxOpenConnections + int(d.Postgres.Stat().MaxConns()) + listener; n > defaultPoolSize {
		t.Errorf("one process opens %d connections, and the last would wait for the others", n)
	}
}

func TestAParameterThatPgBouncerRefusesIsExplained(t *testing.T) {
	t.Parallel()
	_, err := store.Open(t.Context(), behindPooler(t)+"&statement_timeout=1000")
	if err == nil || !strings.Contains(err.Error(), "statement_timeout") || !strings.Contains(err.Error(), "ALTER ROLE") {
		t.Errorf("got %v", err)
	}
}
