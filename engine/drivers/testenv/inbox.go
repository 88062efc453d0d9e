package testenv

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Inbox collects texts from scripts in a sandbox, where a plan can write no file that outlasts it.
type Inbox struct {
	t       testing.TB
	address string

	mu    sync.Mutex
	texts []string
}

// NewInbox listens on loopback until the test ends.
func NewInbox(t testing.TB) *Inbox {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	in := &Inbox{t: t, address: listener.Addr().String()}
	go in.receive(listener)
	return in
}

// receive reads one connection at a time, so that Texts can wait for the earlier ones.
func (in *Inbox) receive(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		if text, _ := io.ReadAll(conn); len(text) > 0 {
			in.mu.Lock()
			in.texts = append(in.texts, string(text))
			in.mu.Unlock()
		}
		_ = conn.Close()
	}
}

// Path is where bash redirects output to. Each redirection is one text.
func (in *Inbox) Path() string { return "/dev/tcp/" + strings.Replace(in.address, ":", "/", 1) }

// Texts returns all that was sent before the call.
func (in *Inbox) Texts() []string {
	in.t.Helper()
	conn, err := new(net.Dialer).DialContext(in.t.Context(), "tcp", in.address)
	if err != nil {
		in.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	_, _ = io.ReadAll(conn)
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.texts)
}
