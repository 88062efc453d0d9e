package stage

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chant-bot/chant/engine/drivers/lease"
)

func TestLeaseIsRenewedUntilStopped(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		answer func(n int) error
		want   int // renewals in three lease times
	}{
		"three each lease time":             {func(int) error { return nil }, 9},
		"a failed one is tried again soon":  {func(n int) error { return map[int]error{2: errors.New("502"), 3: errors.New("502")}[n] }, 10},
		"a lost lease is not asked for any": {func(n int) error { return map[int]error{3: lease.ErrLost}[n] }, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				renewals := 0
				stop := keepRenewed(t.Context(), func(context.Context) error {
					renewals++
					return tt.answer(renewals)
				}, leaseTTL/3)
				time.Sleep(3*leaseTTL + time.Second)
				stop()
				if renewals != tt.want {
					t.Errorf("renewed %d times, want %d", renewals, tt.want)
				}
			})
		})
	}
}
