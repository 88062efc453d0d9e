//go:build soak

package app

import (
	"context"
	"os"
	"strconv"
	"testing"
	"time"
)

func TestASecondServerIsToldOfTheFirst(t *testing.T) {
	t.Parallel()
	c := unprepared(t)
	first := &Server{}
	if err := first.takeState(t.Context(), c.StateDir); err != nil {
		t.Fatal(err)
	}
	waited, cancel := context.WithDeadline(t.Context(), time.Unix(0, 0))
	defer cancel()
	err := (&Server{}).takeState(waited, c.StateDir)
	want := "another server, process " + strconv.Itoa(os.Getpid()) + ", uses the state directory " + c.StateDir + "; stop it, or use a different stateDir"
	if err == nil || err.Error() != want {
		t.Errorf("%v, want %q", err, want)
	}
	first.lock.Unlock()
	if err := (&Server{}).takeState(t.Context(), c.StateDir); err != nil {
		t.Errorf("the first one ended: %v", err)
	}
}
