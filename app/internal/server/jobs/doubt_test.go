package jobs

import (
	"testing"
	"time"
)

// A merge that fails to plan is retried soon, then rarely, and given up after unplannedRetryPeriod. A broken merge must
// not keep a worker busy.
func TestAMergeInDoubtIsTriedSoonThenRarelyAndNotForever(t *testing.T) {
	t.Parallel()
	tries, tried := 0, time.Duration(0)
	for ; tried < unplannedRetryPeriod; tries++ {
		wait := unplannedRetryDelay(tried)
		if wait <= 0 || wait > 5*time.Minute || tried < time.Minute && wait > time.Minute {
			t.Fatalf("after %s the next try comes in %s", tried, wait)
		}
		tried += wait
	}
	if tries > 25 {
		t.Errorf("%d tries", tries)
	}
}
