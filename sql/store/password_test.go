package store_test

import (
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/chant-bot/chant/sql/sqltest"
)

// passwordGate relays a session to a server that trusts everyone, if the client knows the password.
func passwordGate(client net.Conn, address, password string) {
	backend := pgproto3.NewBackend(client, client)
	first, _ := backend.ReceiveStartupMessage()
	startup, ok := first.(*pgproto3.StartupMessage)
	if !ok {
		return
	}
	backend.Send(&pgproto3.AuthenticationCleartextPassword{})
	_ = backend.Flush()
	_ = backend.SetAuthType(pgproto3.AuthTypeCleartextPassword)
	answer, _ := backend.Receive()
	if given, ok := answer.(*pgproto3.PasswordMessage); ok && given.Password == password {
		relay(client, address, startup)
	}
}

func TestNewConnectionsUseAChangedPassword(t *testing.T) {
	t.Parallel()
	var password atomic.Pointer[string]
	password.Store(new("first-password"))
	address, err := url.Parse(behind(t, func(client net.Conn, server string) {
		defer client.Close()
		passwordGate(client, server, *password.Load())
	}))
	if err != nil {
		t.Fatal(err)
	}
	with := func(password string) string {
		address.User = url.UserPassword(address.User.Username(), password)
		return address.String()
	}
	d := sqltest.OpenAt(t, with("first-password"))
	password.Store(new("second-password"))
	if err := d.ChangePassword(t.Context(), with("second-password")); err != nil {
		t.Fatal(err)
	}
	if err := d.ChangePassword(t.Context(), with("wrong-password")); err == nil || strings.Contains(err.Error(), "wrong-password") {
		t.Errorf("a wrong password: %v", err)
	}
	d.Write.SetMaxIdleConns(0)
	for _, err := range []error{d.Write.PingContext(t.Context()), d.Read.PingContext(t.Context()), d.Postgres.Ping(t.Context())} {
		if err != nil {
			t.Error(err)
		}
	}
}
