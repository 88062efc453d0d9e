package jobs

import (
	"errors"
	"testing"
	"time"
)

func TestAnItemIsVisitedWhenItChangesAndOnceAPeriod(t *testing.T) {
	t.Parallel()
	memory, now := new(sweepMemory), time.Unix(1e9, 0)
	expect := func(why string, want, sweeps int, fingerprint string, again bool, failure error) {
		t.Helper()
		got := 0
		for range sweeps {
			now = now.Add(5 * time.Minute)
			v := memory.take("acme/infra")
			v.repoKey = "key"
			v.prune(now)
			_ = v.ifDue(sweepItem{"pull", fingerprint, now.Add(quietAfter), recheckPeriod}, now, func() (bool, error) {
				got++
				return again, failure
			})
			memory.put("acme/infra", v)
		}
		if got != want {
			t.Errorf("%s: %d visits, want %d", why, got, want)
		}
	}
	expect("new", 2, 4, "a", false, nil)
	expect("two idle days", 2, 2*24*12, "a", false, nil)
	expect("changed", 2, 4, "b", false, nil)
	memory.invalidate("key")
	expect("after a discarded job", 2, 4, "b", false, nil)
	expect("work outstanding", 4, 4, "c", true, nil)
	expect("failing", 4, 4, "d", false, errors.New("down"))
}
