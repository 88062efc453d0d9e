package jobs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/riverqueue/river"
)

func TestAJobWaitsBrieflyForALock(t *testing.T) {
	t.Parallel()
	for held, taken := range map[time.Duration]bool{0: true, 3 * time.Millisecond: true, 100 * time.Millisecond: true, time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			unlock, err := retryLock(func() (func(), error) {
				if time.Since(begin) < held {
					return nil, river.JobSnooze(lockWait)
				}
				return func() {}, nil
			})
			if waited := time.Since(begin); (unlock != nil) != taken || (err == nil) != taken || waited > 2*min(held, maxLockPause) {
				t.Errorf("held for %s: error %v after %s, want taken: %t", held, err, waited, taken)
			}
		})
	}
}
