package testenv

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// ReservePort returns a loopback TCP port for a server that must be told its port, or that
// restarts on it. The port is below the range from which the system assigns ports. Other
// callers, in any process, leave it alone until the reservation is closed.
func ReservePort(ctx context.Context) (port string, reservation io.Closer, err error) {
	var config net.ListenConfig
	for range 100 {
		port = strconv.Itoa(10_000 + rand.IntN(20_000))
		// The UDP port of the same number is the lock.
		if reservation, err = config.ListenPacket(ctx, "udp", "127.0.0.1:"+port); err != nil {
			continue
		}
		var probe net.Listener
		if probe, err = config.Listen(ctx, "tcp", "127.0.0.1:"+port); err == nil {
			return port, reservation, probe.Close()
		}
		_ = reservation.Close()
	}
	return "", nil, fmt.Errorf("finding a free port: %w", err)
}

// Port is ReservePort until the test ends.
func Port(t testing.TB) string {
	t.Helper()
	port, reservation, err := ReservePort(t.Context())
	check(t, err)
	t.Cleanup(func() { _ = reservation.Close() })
	return port
}
