package jobs

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
)

func TestTroubleOf(t *testing.T) {
	t.Parallel()
	now, broken := time.Now(), errors.New("token ghs_secret is wrong")
	snoozed := func(err error) error { return fmt.Errorf("%w (%w)", err, river.JobSnooze(time.Second)) }
	for _, c := range []struct {
		err     error
		attempt int
		age     time.Duration
		want    string
	}{
		{nil, reportAfterAttempts, time.Hour, ""},
		{broken, reportAfterAttempts - 1, time.Hour, ""},
		{broken, reportAfterAttempts, 0, "internal error"},
		{fmt.Errorf("reading #1: %w", &net.OpError{Op: "dial", Err: broken}), reportAfterAttempts, 0, "network error"},
		{&forges.Forbidden{Call: "reading a team", Permission: "members:read", Reason: broken.Error()}, reportAfterAttempts, 0, "for reading a team, chant's account needs members:read"},
		{river.JobSnooze(time.Second), reportAfterAttempts, time.Hour, ""},
		{snoozed(git.ErrUnreachable), reportAfterAttempts, time.Second, ""},
		{snoozed(git.ErrUnreachable), 1, outageQuietPeriod, "git cannot reach the repository"},
		{snoozed(&forges.RateLimited{}), 1, outageQuietPeriod, "the forge's rate limit is used up"},
		{snoozed(&lease.Held{Holder: "laptop"}), 1, 0, "laptop"},
		{fmt.Errorf("reading the ledger: %w", ledger.ErrRewound), reportAfterAttempts, 0, "was rewound"},
		{ledger.ErrDiverged, 1, 0, "has diverged"},
	} {
		got := troubleOf(&rivertype.JobRow{Kind: "apply", Attempt: c.attempt, CreatedAt: now.Add(-c.age)}, c.err, now)
		if got.Cause+got.Holder+got.Ledger != c.want || (got.Kind == "") != (c.want == "") {
			t.Errorf("%v, attempt %d after %s: got %+v, want %q", c.err, c.attempt, c.age, got, c.want)
		}
	}
}
