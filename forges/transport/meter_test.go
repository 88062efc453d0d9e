package transport

import (
	"net/http"
	"strconv"
	"testing"
	"time"
)

func TestALowBudgetEndsAtItsResetDespiteClockSkew(t *testing.T) {
	t.Parallel()
	local, remote := time.Unix(1e9, 0), time.Unix(2e9, 0).UTC()
	m := NewMeter(nil, func() time.Time { return local })
	for _, step := range []struct {
		budget, remaining string
		wait              time.Duration
		low               bool
	}{
		{"graphql", "1000", 0, false},
		{"graphql", "999", 0, true},
		{"core", "5000", 9 * time.Minute, true},
		{"core", "5000", 10 * time.Minute, false},
	} {
		m.observe(http.Header{
			"Date": {remote.Format(http.TimeFormat)}, "X-Ratelimit-Reset": {strconv.FormatInt(remote.Unix()+600, 10)},
			"X-Ratelimit-Limit": {"5000"}, "X-Ratelimit-Remaining": {step.remaining}, "X-Ratelimit-Resource": {step.budget},
		})
		local = local.Add(step.wait)
		if got := m.Usage(); got.Low != step.low || !got.Now.Equal(remote) {
			t.Errorf("%+v: got %+v", step, got)
		}
	}
}
