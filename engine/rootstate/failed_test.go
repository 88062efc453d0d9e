package rootstate

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/record"
)

func TestWhenARootWasLeftPartlyApplied(t *testing.T) {
	t.Parallel()
	const never, start, end = "0001-01-01T00:00:00Z", "2026-01-01T00:00:00Z", "2026-01-01T00:10:00Z"
	held := []record.Hold{{Cause: record.Failed, Members: []string{"app"}, Timestamp: end}}
	for name, c := range map[string]struct {
		stop  record.Stop
		holds []record.Hold
		want  string
	}{
		"failed with a hold":        {record.Stop{Cause: record.Failed, Started: "a"}, held, end},
		"failed in a whole apply":   {record.Stop{Cause: record.Failed, Started: "a"}, nil, start},
		"interrupted":               {record.Stop{Cause: record.Interrupted, Started: "a"}, nil, start},
		"failed before the attempt": {record.Stop{Cause: record.Failed, Started: "older"}, nil, never},
		"cancelled before it began": {record.Stop{Cause: record.Cancelled}, nil, never},
		"still applying":            {record.Stop{Cause: record.Applying, Started: "a"}, nil, never},
	} {
		env := Env{Attempt: &record.Attempt{Commit: "a", StartedAt: start}}
		env.Holds = record.Holds{Holds: c.holds, Stopped: map[string]record.Stop{"app": c.stop}}
		if got := env.FailedAt("app").Format(time.RFC3339); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
