package runctl_test

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/chant-bot/chant/app/internal/host/runctl"
)

func TestOnlyABusyMachineIsRetried(t *testing.T) {
	t.Parallel()
	slow, invalid := fmt.Errorf("reading the version: %w", context.DeadlineExceeded), errors.New("invalid code")
	for _, c := range []struct {
		results []error
		want    error
	}{
		{[]error{slow, syscall.ENOSPC, nil}, nil},
		{[]error{slow, slow, slow, slow}, slow},
		{[]error{slow, invalid}, invalid},
		{[]error{runctl.ErrTimedOut}, runctl.ErrTimedOut},
	} {
		synctest.Test(t, func(t *testing.T) {
			tries := 0
			err := runctl.Retry(t.Context(), func() error { tries++; return c.results[tries-1] })
			if !errors.Is(err, c.want) || tries != len(c.results) {
				t.Errorf("%v: %d tries end with %v", c.results, tries, err)
			}
		})
	}
}
