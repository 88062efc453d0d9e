package cijob

import (
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

func TestRetries(t *testing.T) {
	t.Parallel()
	const polls = 20
	for name, tc := range map[string]struct {
		err  error
		runs int
	}{
		"success": {nil, 1}, "report": {ErrReported, 1}, "error": {errors.New("no route"), maxTries}, "lease": {&lease.Held{}, polls},
	} {
		now, runs, dir := time.Unix(0, 0), 0, t.TempDir()
		for range polls {
			p := &Poller{Dir: dir, Stage: &stage.Stage{Now: func() time.Time { return now }}}
			if err := p.load(); err != nil {
				t.Fatal(err)
			}
			if p.state.Apply.due("commit", now) {
				_ = p.run(t.Context(), &p.state.Apply, "commit", func() error { runs++; return tc.err })
			}
			now = now.Add(5 * time.Minute)
		}
		if runs != tc.runs {
			t.Errorf("%s: %d runs, want %d", name, runs, tc.runs)
		}
	}
}
